"""Compares the images and the playback of unusual video with ffmpeg's pictures.

video_pictures.py ENDPOINT

The stream `watched` has a motion detector that writes to the stream `events`.
"""

import base64
import http.client
import sys
import time
from dataclasses import replace

from e2e.clients.video.matroska import cluster, header
from e2e.clients.video.video_client import client, ffmpeg, put_media, wait
from e2e.clients.video.video_playback import Recording, checksums
from e2e.clients.video.video_samples import AAC, Media, encode, h264, pictures, tone

RATE, START = 5, int(time.time()) - 30
NOISY = pictures("160x96", RATE, 3) + " -vf noise=alls=20:allf=t"
X264 = "-c:v libx264 -threads 1 -x264-params keyint=6:scenecut=0:b-adapt=0"
X265 = "-c:v libx265 -preset ultrafast -x265-params keyint=6:scenecut=0:log-level=error:pools=1"
VIDEOS = {
    "slices": f"{X264}:slice-max-size=300",
    "constrained-intra": f"{X264}:constrained-intra=1",
    "interlaced": f"{X264}:tff=1",
    "ten-bits": f"{X264} -pix_fmt yuv420p10le",
    "open-h264": f"{X264}:open-gop=1",
    "open-h265": X265,
    "layers-h265": f"{X265}:temporal-layers=1",
    "full-range": f"{X264} -pix_fmt yuvj420p",
    "full-range-h265": f"{X265} -pix_fmt yuvj420p",
    "bt709": f"{X264} -colorspace bt709",
}
TO_RGB = ["-sws_flags", "accurate_rnd+full_chroma_int+neighbor", "-fps_mode", "passthrough"]
TO_RGB += ["-pix_fmt", "rgb24", "-f", "rawvideo", "-"]


def store(endpoint: str, name: str, *bodies: bytes) -> Recording:
    client("kinesisvideo", endpoint).create_stream(StreamName=name, DataRetentionInHours=1)
    for body in bodies:
        put_media(endpoint, name, [body], START)
    return Recording(endpoint, name)


def in_small_fragments(media: Media, count: int) -> bytes:
    """As ffmpeg writes into a pipe: most fragments have no key frame."""
    starts = range(0, len(media.frames), count)
    return header(media.tracks) + b"".join(cluster(media.frames[at : at + count]) for at in starts)


def images(recording: Recording, image_format: str = "PNG") -> list[bytes | None]:
    times = {"StartTimestamp": START + 0.1, "EndTimestamp": START + 2.95, "SamplingInterval": 1000 // RATE}
    request = {"ImageSelectorType": "PRODUCER_TIMESTAMP", "Format": image_format, **times}
    # Pages end within groups of pictures.
    request |= {"FormatConfig": {"JPEGQuality": "100"}, "PaginationConfig": {"PageSize": 8}}
    found = recording.archive.get_paginator("get_images").paginate(**recording.stream, **request).search("Images")
    return [base64.b64decode(it["ImageContent"]) if "ImageContent" in it else None for it in found]


def check_images(endpoint: str, name: str, body: bytes) -> None:
    recording, want = store(endpoint, name, body), ffmpeg("-i", "-", *TO_RGB, data=body)
    for image_format in ["PNG", "JPEG"]:
        compare(f"{name} as {image_format}", images(recording, image_format), f"{image_format.lower()}_pipe", want)


def compare(name: str, files: list[bytes | None], demuxer: str, want: bytes) -> None:
    assert all(files), (name, [bool(file) for file in files])
    got = ffmpeg("-f", demuxer, "-i", "-", *TO_RGB, data=b"".join(filter(None, files)))
    size = len(want) // len(files)
    for at in range(0, len(want), size):
        pairs = zip(got[at : at + size : 7], want[at : at + size : 7], strict=True)
        levels = sum(abs(a - b) for a, b in pairs) * 7 / size
        assert levels < 2, f"{name}: picture {at // size} differs by {levels} levels"


def check_missing_frames(endpoint: str, media: Media) -> None:
    """Without their key frame or a frame that they refer to, pictures are errors."""
    frames = [frame for at, frame in enumerate(media.frames) if at not in (0, 8)]
    body = header(media.tracks) + cluster([replace(frames[0], time_ms=0), *frames[1:]])
    has_image = "".join("x" if image else "-" for image in images(store(endpoint, "incomplete", body)))
    assert has_image == "------xxx---xxx", has_image


def check_detector(endpoint: str) -> None:
    """An object moves only after the first fragment, which has the only key frame."""
    scene = "-f lavfi -i color=gray:160x96:d=8:r=5[a];color=white:32x32:r=5[b];[a][b]overlay=(t-4)*30:30:shortest=1"
    put_media(endpoint, "watched", [in_small_fragments(encode(scene, h264(100)), 4)], START)
    kinesis = client("kinesis", endpoint)
    shard = {"StreamName": "events", "ShardId": "shardId-000000000000", "ShardIteratorType": "TRIM_HORIZON"}
    start = kinesis.get_shard_iterator(**shard)["ShardIterator"]
    wait("a detection", lambda: kinesis.get_records(ShardIterator=start)["Records"])


def check_gaps(endpoint: str) -> None:
    """The producer pauses, and comes back without sound."""
    video = encode(pictures("160x96", RATE), h264(RATE))
    whole = video.with_audio(encode(tone(), AAC))
    for name, later in [("gap", whole), ("sound-ends", video)]:
        recording = store(endpoint, name, whole.body(), later.shifted(9000).body())
        for source in [recording.dash(), recording.hls(), recording.clip()]:
            assert checksums(source) == 2 * checksums(video.body()), name


def check_resumed_producer(endpoint: str, media: Media) -> None:
    """A producer that begins within its stream must get no error code, so that it sends all again."""
    store(endpoint, "resumed")
    fragment = cluster(media.frames)
    for body in [fragment, fragment[len(cluster(media.frames[:2])) :]]:
        try:
            put_media(endpoint, "resumed", [body], START)
        except http.client.HTTPException, ConnectionError:
            continue
        raise AssertionError("the connection was not closed")


def main(endpoint: str) -> None:
    for name, codec in VIDEOS.items():
        check_images(endpoint, name, encode(NOISY, codec).body())
    plain = encode(NOISY, h264(6))
    check_images(endpoint, "small-fragments", in_small_fragments(plain, 2))
    check_images(endpoint, "small-fragments-h265", in_small_fragments(encode(NOISY, f"{X265}:bframes=0"), 2))
    check_missing_frames(endpoint, plain)
    check_detector(endpoint)
    check_gaps(endpoint)
    check_resumed_producer(endpoint, plain)


main(sys.argv[1])
