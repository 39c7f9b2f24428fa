"""Sends more media than the disk of the video stream `archive` may keep, and reads it back from warm storage.

    video_warm_storage.py ENDPOINT send|read

The video stream has 64 MiB, and the bucket `lake`, whose server can be down during `send`.
"""

import re
import sys
import time
import urllib.error
from collections.abc import Iterator
from typing import Any

import boto3
from botocore.exceptions import ClientError

from e2e.clients.video.video_analysis import KEYS
from e2e.clients.video.video_cases import frames_of, played_frames
from e2e.clients.video.video_client import MATROSKA, client, ffmpeg, get, hls_url, put_media, wait

STREAM, START = "archive", 1_700_000_000
# The encoder fills each second up to 5 MB.
SECONDS = 36
PAUSED_CONSUMERS = 30
MEDIA = [
    *["-f", "lavfi", "-i", f"testsrc=size=160x90:rate=5:duration={SECONDS}", "-c:v", "libx264", "-pix_fmt", "yuv420p", "-g", "5"],
    *["-b:v", "40M", "-minrate", "40M", "-maxrate", "40M", "-bufsize", "10M", "-nal-hrd", "cbr", *MATROSKA],
]


def status(session: str, page: str) -> int:
    try:
        get(session, page)
    except urllib.error.HTTPError as error:
        return error.code
    return 200


def set_tier(video: Any, tier: str) -> None:
    def update() -> Any:
        version = video.describe_stream(StreamName=STREAM)["StreamInfo"]["Version"]
        try:
            return video.update_stream_storage_configuration(
                StreamName=STREAM, CurrentVersion=version, StreamStorageConfiguration={"DefaultStorageTier": tier})
        except ClientError as error:
            # On Kubernetes, each change of the status is a new version.
            assert error.response["Error"]["Code"] == "VersionMismatchException", error
            return None

    wait("the current version", update)
    wait(tier, lambda: tier in str(video.describe_stream_storage_configuration(StreamName=STREAM)["StreamStorageConfiguration"]))


def main(endpoint: str, step: str) -> None:
    archive, s3 = client("kinesis-video-archived-media", endpoint), boto3.client("s3", **KEYS)
    media = ffmpeg(*MEDIA)
    want = frames_of(media)

    def keys() -> list[str]:
        objects = s3.list_objects_v2(Bucket="lake").get("Contents", [])
        # In a default bucket, each stream has a root.
        return [found["Key"] for found in objects if not found["Key"].endswith(".root")]

    def open_media(count: int | None = None) -> Any:
        numbers = [fragment["FragmentNumber"] for fragment in archive.list_fragments(StreamName=STREAM)["Fragments"][:count]]
        return archive.get_media_for_fragment_list(StreamName=STREAM, Fragments=numbers)["Payload"]

    def read_all() -> None:
        assert frames_of(open_media().read()) == want

    if step == "send":
        assert put_media(endpoint, STREAM, [media], START) == SECONDS
        # The disk keeps everything while the bucket accepts nothing.
        return read_all()
    wait("all copies", lambda: len(keys()) == SECONDS)

    selector = {"FragmentSelectorType": "PRODUCER_TIMESTAMP", "TimestampRange": {"StartTimestamp": START, "EndTimestamp": START + 1.5}}
    session = hls_url(endpoint, STREAM, PlaybackMode="ON_DEMAND", HLSFragmentSelector=selector)
    playlist = get(session, f"getHLSMediaPlaylist.m3u8?{session.split('?')[1]}&TrackNumber=1").decode()
    page, first = re.findall("^getMP4MediaFragment.*", playlist, re.MULTILINE)[0], keys()[0]
    intact = s3.get_object(Bucket="lake", Key=first)["Body"].read()
    # The name of the codec is in the header, and that of the encoder in the first picture.
    assert [b"V_MPEG4" in intact, b"x264" in intact] == 2 * [first.endswith(".mkv")], first
    # Players notice a damaged copy as soon as the fragment has left the disk.
    s3.put_object(Bucket="lake", Key=first, Body=intact[:-100] + bytes(100))
    wait("a read from the bucket", lambda: status(session, page) == 503)
    s3.put_object(Bucket="lake", Key=first, Body=intact)
    read_all()
    assert played_frames(session, 1) == {1: want[1][:10]}

    # Consumers that pause within a fragment must not block players.
    paused = [open_media(4) for _ in range(PAUSED_CONSUMERS)]
    starts = [consumer.read(1000) for consumer in paused]
    # Until the buffers of the connections are full, the server goes on sending.
    time.sleep(3)
    assert status(session, page) == 200
    assert frames_of(starts[0] + paused[0].read()) == {1: want[1][:20]}
    for consumer in paused:
        consumer.close()

    # A fragment that a later one overtakes is copied too.
    second = ffmpeg(*MEDIA[:4], "-t", "1", *MEDIA[4:])

    def overtaken() -> Iterator[bytes]:
        yield second[:-100]
        assert put_media(endpoint, STREAM, [second], START + 200) == 1
        yield second[-100:]

    assert put_media(endpoint, STREAM, overtaken(), START + 100) == 1
    wait("two more copies", lambda: len(keys()) == SECONDS + 2)
    want[1] += 2 * frames_of(second)[1]

    # A change of the settings starts a search for expired copies. Earlier copies are still read.
    folder, name = first.rsplit("/", 1)
    expired, foreign = f"{folder}/91000000000000{name[14:]}", f"{folder}/0-notes.txt"
    for key in (expired, foreign):
        s3.put_object(Bucket="lake", Key=key, Body=b"old")
    set_tier(client("kinesisvideo", endpoint), "HOT")
    wait("the deletion of an expired copy", lambda: expired not in keys())
    assert len(keys()) == SECONDS + 3
    read_all()

    # Only the fragment of a missing copy is left out.
    s3.delete_object(Bucket="lake", Key=first)
    assert status(session, page) == 404
    del want[1][:5]
    read_all()


main(*sys.argv[-2:])
