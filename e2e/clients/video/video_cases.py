"""Sends all media of video_samples.py to a server, and compares what it stores and plays.

    video_cases.py ENDPOINT

Each case has a stream of its own. Checked are the acknowledgements, ListFragments, and every frame in GetMedia,
GetMediaForFragmentList, HLS in both formats, DASH and GetClip. ffmpeg reads the last three. Images are compared with what it decodes.
"""

import base64
import concurrent.futures
import hashlib
import subprocess
import sys
import threading
import time
from collections.abc import Iterable
from pathlib import Path
from typing import Any

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

from e2e.clients.video.matroska import Fragment, fragments_of
from e2e.clients.video.video_samples import Upload, uploads_by_stream
from e2e.clients.video.video_upload import create_stream, send

# The id and the size of a value, and a fragment number.
TOKEN_BYTES = 6 + 47
# The error of playback, where a case cannot be played.
UNPLAYABLE = {
    "mulaw-only": "UnsupportedStreamMediaTypeException",
    "no-codec-private": "MissingCodecPrivateDataException",
}
# The codec changes within the session, which AWS allows to fail.
NOT_PLAYED = {"codec-change"}

# Cases whose images are compared.
PICTURED = {"h264-baseline", "h264-main", "h265"}

Frames = dict[int, list[str]]


class Server:
    def __init__(self, endpoint: str) -> None:
        self.endpoint = endpoint
        # A session of boto3 is not thread-safe.
        self.lock = threading.Lock()

    def client(self, name: str) -> Any:
        with self.lock:
            return boto3.client(
                name,
                endpoint_url=self.endpoint,
                region_name="us-west-2",
                aws_access_key_id="any",
                aws_secret_access_key="any",
                config=Config(retries={"max_attempts": 1}, read_timeout=20),
            )


def frames_of(matroska: bytes) -> Frames:
    return frames_in(fragments_of(matroska))


def frames_in(fragments: Iterable[Fragment]) -> Frames:
    """The hashes of all frames, by track."""
    frames: Frames = {}
    for fragment in fragments:
        for frame in fragment.frames:
            frames.setdefault(frame.track, []).append(hashlib.md5(frame.data).hexdigest())
    return frames


def check_length(listed_ms: int, fragment: Fragment) -> None:
    """AWS does not say how long the last frame lasts, so a difference of one frame is allowed."""
    tracks = {frame.track for frame in fragment.frames}
    starts = [[frame.time_ms for frame in fragment.frames if frame.track == track] for track in tracks]
    ends = [times[-1] + (times[-1] - times[0]) / max(1, len(times) - 1) for times in starts]
    length_ms = max(ends) - fragment.timecode
    assert abs(listed_ms - length_ms) <= length_ms / min(map(len, starts)), (listed_ms, length_ms)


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


def check_case(server: Server, stream: str, uploads: list[Upload]) -> None:
    endpoint = create_stream(server.client("kinesisvideo"), stream)
    for upload in uploads:
        send(endpoint, stream, upload)

    fragments = [fragment for upload in uploads for fragment in upload.stored_fragments()]
    archive = server.client("kinesis-video-archived-media")
    listed = archive.list_fragments(StreamName=stream)["Fragments"]
    assert len(listed) == len(fragments), f"{stream}: {listed}"
    for got, want in zip(listed, fragments, strict=True):
        check_length(got["FragmentLengthInMilliseconds"], want)
        assert want.size <= got["FragmentSizeInBytes"], (stream, got)
    if not fragments:
        return

    want = frames_in(fragments)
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
    cases = uploads_by_stream()
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        checks = {stream: pool.submit(check_case, server, stream, uploads) for stream, uploads in cases.items()}
        errors = [f"{stream}: {error!r}" for stream, check in checks.items() if (error := check.exception())]
    print(f"{len(cases) - len(errors)} of {len(cases)} cases passed")
    if errors:
        sys.exit("\n".join(errors))


if __name__ == "__main__":
    main()
