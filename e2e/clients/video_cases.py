"""Sends all cases of ../shared/cases/kinesis-video to a server, and compares what it stores and plays.

    video_cases.py ENDPOINT CASES_DIRECTORY

Each case has a stream of its own. Checked are the acknowledgements, ListFragments, and every frame in GetMedia,
GetMediaForFragmentList, HLS in both formats, DASH and GetClip. ffmpeg reads the last three. Images are compared with what it decodes.
"""

import base64
import concurrent.futures
import hashlib
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import boto3
import yaml
from botocore.config import Config
from botocore.exceptions import ClientError

# Elements whose contents are read like their neighbours: Segment, Cluster and BlockGroup.
OPENED = {0x18538067, 0x1F43B675, 0xA0}
BLOCKS = {0xA3, 0xA1}
# The id and the size of a value, and a fragment number.
TOKEN_BYTES = 6 + 47
# The error of playback, where a case cannot be played.
UNPLAYABLE = {
    "mulaw-only": "UnsupportedStreamMediaTypeException",
    "bad-no-codec-private": "MissingCodecPrivateDataException",
}
# The codec changes within the session, which AWS allows to fail.
NOT_PLAYED = {"codec-change"}

# Cases whose images are compared.
PICTURED = {"h264-baseline", "h264-main", "h265"}

Frames = dict[int, list[str]]


class Server:
    def __init__(self, endpoint: str) -> None:
        self.endpoint = endpoint

    def client(self, name: str) -> Any:
        return boto3.client(
            name,
            endpoint_url=self.endpoint,
            region_name="us-west-2",
            aws_access_key_id="any",
            aws_secret_access_key="any",
            config=Config(retries={"max_attempts": 1}, read_timeout=20),
        )


def number(data: bytes, at: int, keep_marker: bool = False) -> tuple[int, int]:
    """A number of EBML, and its length."""
    length = 9 - data[at].bit_length()
    value = int.from_bytes(data[at : at + length], "big")
    return (value if keep_marker else value & ((1 << 7 * length) - 1)), length


def elements(data: bytes) -> Iterator[tuple[int, bytes]]:
    at = 0
    while at < len(data):
        kind, kind_length = number(data, at, keep_marker=True)
        size, size_length = number(data, at + kind_length)
        at += kind_length + size_length
        if kind in OPENED:
            continue
        yield kind, data[at : at + size]
        at += size


def frames_of(matroska: bytes) -> Frames:
    """The hashes of all frames, by track."""
    frames: Frames = {}
    for kind, value in elements(matroska):
        if kind in BLOCKS:
            frames.setdefault(value[0] & 0x7F, []).append(hashlib.md5(value[4:]).hexdigest())
    return frames


def expected_frames(path: Path) -> Frames:
    frames: Frames = {}
    for line in path.read_text().splitlines():
        if not line.startswith("#"):
            fields = line.split()
            frames.setdefault(int(fields[2]), []).append(fields[6])
    return frames


def played_frames(url: str, tracks: int) -> Frames:
    """The hashes of the frames that ffmpeg reads, by track."""
    maps = [part for track in range(tracks) for part in ("-map", f"0:{track}")]
    return frame_hashes("-i", url, *maps, "-c", "copy")


def decoded_frames(url: str, *options: str) -> Frames:
    """The same with decoded pictures, because MPEG-TS adds headers to frames."""
    return frame_hashes("-i", url, "-vsync", "passthrough", "-c:a", "copy", *options)


def frame_hashes(*arguments: str) -> Frames:
    frames: Frames = {}
    command = ["ffmpeg", "-v", "error", *arguments, "-f", "framemd5", "-"]
    output = subprocess.run(command, capture_output=True, text=True, check=True, timeout=30)
    for line in output.stdout.splitlines():
        if not line.startswith("#"):
            fields = [field.strip() for field in line.split(",")]
            frames.setdefault(int(fields[0]) + 1, []).append(fields[5])
    return frames


def read_media(server: Server, stream: str, fragments: int, least: int) -> bytes:
    """Reads this many fragments with GetMedia, whose response has no end. They have more than `least` bytes."""
    selector = {"StartSelectorType": "EARLIEST"}
    answer = server.client("kinesis-video-media").get_media(StreamName=stream, StartSelector=selector)
    media = bytearray(answer["Payload"].read(least))
    end = b"AWS_KINESISVIDEO_CONTINUATION_TOKEN"
    while media.count(end) < fragments or len(media) < media.rindex(end) + len(end) + TOKEN_BYTES:
        media += answer["Payload"].read(1)
    answer["Payload"].close()
    return bytes(media)


def check_case(server: Server, case: Path) -> None:
    stream = case.stem
    sender = case.parent / "send_putmedia.py"
    command = [sys.executable, sender, "--access-key", "any", "--secret-key", "any", "--quiet"]
    command += ["--control", server.endpoint, "--create", "--stream", stream, case]
    sent = subprocess.run(command, capture_output=True, text=True, timeout=60)
    assert sent.returncode == 0, f"{stream}: {sent.stdout}{sent.stderr}"

    wanted = yaml.safe_load(case.read_text())
    fragments = [one for session in wanted["sessions"] for one in session["fragments"] or []]
    archive = server.client("kinesis-video-archived-media")
    listed = archive.list_fragments(StreamName=stream)["Fragments"]
    assert len(listed) == len(fragments), f"{stream}: {listed}"
    for got, want in zip(listed, fragments, strict=True):
        frame_ms = want["length_ms"] / min(want["frames"].values())
        assert abs(got["FragmentLengthInMilliseconds"] - want["length_ms"]) <= frame_ms, (stream, got)
        assert want["cluster_bytes"] <= got["FragmentSizeInBytes"], (stream, got)
    if not fragments:
        return

    want = expected_frames(case.parent / wanted["frames"])
    numbers = [fragment["FragmentNumber"] for fragment in listed]
    answer = archive.get_media_for_fragment_list(StreamName=stream, Fragments=numbers)
    media = answer["Payload"].read()
    assert frames_of(media) == want, f"{stream}: GetMediaForFragmentList"
    media = read_media(server, stream, len(fragments), len(media))
    assert frames_of(media) == want, f"{stream}: GetMedia"
    if stream not in NOT_PLAYED:
        check_playback(archive, stream, listed, want)


def check_playback(archive: Any, stream: str, listed: list[dict[str, Any]], want: Frames) -> None:
    now = time.time()
    selector = {
        "FragmentSelectorType": "SERVER_TIMESTAMP",
        "TimestampRange": {"StartTimestamp": now - 3600, "EndTimestamp": now + 5},
    }
    try:
        session = archive.get_hls_streaming_session_url(
            StreamName=stream, PlaybackMode="ON_DEMAND", HLSFragmentSelector=selector
        )
        clip = archive.get_clip(StreamName=stream, ClipFragmentSelector=selector)
    except ClientError as error:
        assert error.response["Error"]["Code"] == UNPLAYABLE.get(stream), f"{stream}: {error}"
        return
    assert stream not in UNPLAYABLE, f"{stream} was played"
    played = played_frames(session["HLSStreamingSessionURL"], len(want))
    assert played == want, f"{stream}: HLS"
    session = archive.get_dash_streaming_session_url(
        StreamName=stream, PlaybackMode="ON_DEMAND", DASHFragmentSelector=selector
    )
    # ffmpeg can lose the last frame of a second track.
    played = played_frames(session["DASHStreamingSessionURL"], 1)
    assert played[1] == want[1], f"{stream}: DASH"
    path = Path(f"{stream}.mp4")
    path.write_bytes(clip["Payload"].read())
    assert played_frames(str(path), len(want)) == want, f"{stream}: GetClip"
    session = archive.get_hls_streaming_session_url(
        StreamName=stream, PlaybackMode="ON_DEMAND", HLSFragmentSelector=selector, ContainerFormat="MPEG_TS"
    )
    transported = decoded_frames(session["HLSStreamingSessionURL"], "-bsf:a", "aac_adtstoasc")
    assert transported == decoded_frames(str(path)), f"{stream}: MPEG-TS"
    if stream in PICTURED:
        check_images(archive, stream, listed[0], path)


def grey(source: list[str], data: bytes | None = None) -> bytes:
    """A small grey version of a picture."""
    command = ["ffmpeg", "-v", "error", *source, "-frames:v", "1", "-vf", "scale=64:36:flags=area"]
    command += ["-pix_fmt", "gray", "-f", "rawvideo", "-"]
    return subprocess.run(command, input=data, capture_output=True, check=True, timeout=30).stdout


def check_images(archive: Any, stream: str, first: dict[str, Any], clip: Path) -> None:
    """Compares the images of the first two seconds with what ffmpeg decodes."""
    start = first["ProducerTimestamp"].timestamp()
    request = {
        "StreamName": stream,
        "ImageSelectorType": "PRODUCER_TIMESTAMP",
        "StartTimestamp": start,
        "EndTimestamp": start + 1.5,
        "SamplingInterval": 1000,
        "MaxResults": 1,
    }
    for kind in ["PNG", "JPEG"]:
        pages = archive.get_paginator("get_images").paginate(**request, Format=kind)
        images = [image for page in pages for image in page["Images"]]
        assert len(images) == 2, f"{stream}: {images}"
        for second, image in enumerate(images):
            got = grey(["-f", "image2pipe", "-i", "-"], base64.b64decode(image["ImageContent"]))
            want = grey(["-ss", str(second), "-i", str(clip)])
            error = sum(abs(a - b) for a, b in zip(got, want, strict=True)) / len(want)
            assert error < 3, f"{stream}: the {kind} after {second} s differs by {error}"


def main() -> None:
    server = Server(sys.argv[1])
    cases = sorted(Path(sys.argv[2]).glob("*.yaml"))
    assert cases, "there are no cases"
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        checks = [pool.submit(check_case, server, case) for case in cases]
        errors = [str(error) for check in checks if (error := check.exception())]
    print(f"{len(cases) - len(errors)} of {len(cases)} cases passed")
    if errors:
        sys.exit("\n".join(errors))


if __name__ == "__main__":
    main()
