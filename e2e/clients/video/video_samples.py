"""Valid and invalid media for PutMedia, made from ffmpeg's test sources. As a program, writes `h264_main` to a file.

video_samples.py FILE
"""

import struct
import sys
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import islice, zip_longest
from pathlib import Path

from e2e.clients.video import matroska
from e2e.clients.video.matroska import Fragment, Frame, Track, cluster, element_header, fragments_of, header, tag
from e2e.clients.video.video_client import ffmpeg

END_OF_FRAGMENT = tag("AWS_KINESISVIDEO_END_OF_FRAGMENT", "")
ABSOLUTE_START_MS = 1_700_000_000_000
AUDIO_FRAGMENT_MS = 2000
AAC = "-c:a aac -b:a 24k -ac 1"


@dataclass(frozen=True)
class Upload:
    """The body of one PutMedia request, and what the server must do with it."""

    body: bytes
    timecode_type: str = "RELATIVE"
    is_chunked: bool = True
    # The number of fragments before the error, if there is one.
    valid_fragments: int | None = None
    # A regular expression for the acknowledgements that belong to no valid fragment.
    other_acks: str = ""

    def stored_fragments(self) -> list[Fragment]:
        return list(islice(fragments_of(self.body), self.valid_fragments))


@dataclass(frozen=True)
class Media:
    tracks: list[Track]
    frames: list[Frame]

    def with_audio(self, audio: Media) -> Media:
        added = [replace(frame, track=len(self.tracks) + 1, is_key=False) for frame in audio.frames]
        return Media(self.tracks + audio.tracks, sorted(self.frames + added, key=lambda frame: frame.time_ms))

    def shifted(self, by_ms: int) -> Media:
        return Media(self.tracks, [replace(frame, time_ms=frame.time_ms + by_ms) for frame in self.frames])

    def clusters(self) -> list[bytes]:
        length_min = 0 if matroska.WIDTH in self.tracks[0] else AUDIO_FRAGMENT_MS
        groups: list[list[Frame]] = []
        for frame in self.frames:
            if not groups or (frame.is_key and frame.time_ms - groups[-1][0].time_ms >= length_min):
                groups.append([])
            groups[-1].append(frame)
        return [cluster(frames) for frames in groups]

    def body(self, tags: Sequence[bytes] = (), separator: bytes = b"") -> bytes:
        """Each item of `tags` follows one cluster."""
        fragments = map(b"".join, zip_longest(self.clusters(), tags, fillvalue=b""))
        return header(self.tracks) + separator.join(fragments) + END_OF_FRAGMENT


def pictures(size: str = "320x180", rate: int = 25, seconds: int = 4) -> str:
    return f"-f lavfi -i testsrc2=size={size}:rate={rate}:duration={seconds}"


def tone(sample_rate: int = 16_000) -> str:
    return f"-f lavfi -i sine=frequency=440:sample_rate={sample_rate}:duration=4"


def h264(key_interval: int, profile: str = "baseline", bit_rate: str = "150k", more: str = "") -> str:
    return (
        f"-c:v libx264 -preset veryfast -threads 1 -pix_fmt yuv420p -profile:v {profile} -b:v {bit_rate} "
        f"-bsf:v filter_units=remove_types=6 -x264-params {key_frames(key_interval)}{more}"
    )


def h265(key_interval: int) -> str:
    return (
        "-c:v libx265 -preset veryfast -pix_fmt yuv420p -b:v 120k -bsf:v filter_units=remove_types=39-40 "
        f"-x265-params {key_frames(key_interval)}:pools=1:frame-threads=1:log-level=error"
    )


def key_frames(interval: int) -> str:
    return f"bframes=0:keyint={interval}:min-keyint={interval}:scenecut=0:open-gop=0"


def ffmpeg_file(*options: str, container: str = "matroska") -> bytes:
    # In a pipe, ffmpeg would write no sizes and no index.
    with tempfile.NamedTemporaryFile() as file:
        ffmpeg(*" ".join(options).split(), "-bitexact", "-f", container, "-y", file.name)
        return file.read()


def encode(*options: str) -> Media:
    """Encodes one track."""
    data = ffmpeg_file(*options)
    track = {kind: value for kind, value, _ in matroska.elements(data)}
    return Media([track], [frame for fragment in fragments_of(data) for frame in fragment.frames])


def mulaw() -> Media:
    """G.711 in frames of 20 ms."""
    samples = ffmpeg_file(tone(8000), container="mulaw")
    track = {
        matroska.TRACK_TYPE: b"\2",
        matroska.CODEC_ID: b"A_MS/ACM",
        # A WAVEFORMATEX with the values that AWS's producer writes.
        matroska.CODEC_PRIVATE: struct.pack("<HHIIHHH", 7, 1, 8000, 1000, 1, 0, 0),
        matroska.SAMPLE_RATE: struct.pack(">d", 8000),
        matroska.CHANNELS: b"\1",
    }
    return Media([track], [Frame(1, at // 8, True, samples[at : at + 160]) for at in range(0, len(samples), 160)])


def h264_main() -> Upload:
    """Two fragments of two seconds."""
    return Upload(encode(pictures(), h264(50, "main")).body())


def valid_uploads(video: Media, aac: Media, g711: Media) -> dict[str, Upload]:
    uneven = r"-vf select=not(mod(n\,3))+lt(mod(n\,50)\,12) -fps_mode vfr -force_key_frames 0,1.2,2.4"
    tags = [tag("door", "open"), b"", tag("door", "shut") + tag("temperature", "21.5")]
    return {
        "h264-baseline": Upload(video.body()),
        "h264-main": h264_main(),
        "h265": Upload(encode(pictures(), h265(50)).body()),
        "variable-frame-rate": Upload(encode(pictures(), uneven, h264(1000, "main")).body()),
        "long-fragment": Upload(encode(pictures("160x90", 2, 15), h264(1000, bit_rate="8k")).body()),
        "aac-only": Upload(aac.body()),
        "mulaw-only": Upload(g711.body()),
        "h264-and-aac": Upload(video.with_audio(aac).shifted(ABSOLUTE_START_MS).body(), "ABSOLUTE"),
        "tags": Upload(video.body(tags)),
        "end-of-fragment-tags": Upload(video.shifted(ABSOLUTE_START_MS).body(tags, END_OF_FRAGMENT), "ABSOLUTE"),
        "ffmpeg-file": Upload(ffmpeg_file(pictures(), tone(), h264(50, "main"), AAC), is_chunked=False),
        "no-codec-private": Upload(Media([{**video.tracks[0], matroska.CODEC_PRIVATE: b""}], video.frames).body()),
    }


def invalid_uploads(video: Media, aac: Media, g711: Media) -> dict[str, Upload]:
    first, second, third, _ = video.clusters()
    start = header(video.tracks) + first + second
    # A frame of zeros, which are no valid id if they are read as an element.
    block = matroska.BLOCK_HEADER.pack(0x81, 999, 0) + bytes(3000)
    too_short, huge = (element_header(matroska.SIMPLE_BLOCK, size) + block for size in (1000, 1 << 40))
    strays = [replace(frame, track=7) if at % 10 == 5 else frame for at, frame in enumerate(video.frames)]
    eleven_tags = b"".join(tag(f"t{at}", "x") for at in range(11))
    mp4 = ffmpeg_file(pictures(seconds=1), h264(25), "-movflags frag_keyframe+empty_moov", container="mp4")
    cases = {
        "truncated": (start + third[: len(third) // 2], 2, "BUFFERING 4006"),
        "wrong-size": (start + too_short + third, 1, "BUFFERING 4006"),
        "huge-size": (start + huge + third, 1, "BUFFERING (4006|4001)"),
        "earlier-timecode": (start + b"".join(video.shifted(500).clusters()), 2, "(BUFFERING )?4004"),
        "unknown-track": (Media(video.tracks, strays).body(), 0, "BUFFERING 4010"),
        "four-tracks": (video.with_audio(aac).with_audio(g711).with_audio(g711).body(), 0, "(BUFFERING )?4012"),
        "eleven-tags": (video.body([eleven_tags], END_OF_FRAGMENT), 0, "BUFFERING 4009"),
        "not-matroska": (mp4, 0, "4006"),
    }
    return {name: Upload(body, valid_fragments=count, other_acks=acks) for name, (body, count, acks) in cases.items()}


def uploads_by_stream() -> dict[str, list[Upload]]:
    video, aac, g711 = encode(pictures(), h264(25, more=":repeat-headers=1")), encode(tone(), AAC), mulaw()
    uploads = valid_uploads(video, aac, g711) | invalid_uploads(video, aac, g711)
    two_codecs = [Upload(video.body()), Upload(encode(pictures("256x144", seconds=2), h265(25)).body())]
    return {name: [upload] for name, upload in uploads.items()} | {"codec-change": two_codecs}


if __name__ == "__main__":
    Path(sys.argv[1]).write_bytes(h264_main().body)
