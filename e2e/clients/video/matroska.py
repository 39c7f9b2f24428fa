"""Reads Matroska, and writes it in the layout of AWS's producer library for C."""

import struct
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field

EBML, SEGMENT, INFO = 0x1A45DFA3, 0x18538067, 0x1549A966
EBML_VERSION, EBML_READ_VERSION, ID_LENGTH_MAX, SIZE_LENGTH_MAX = 0x4286, 0x42F7, 0x42F2, 0x42F3
DOC_TYPE, DOC_TYPE_VERSION, DOC_TYPE_READ_VERSION = 0x4282, 0x4287, 0x4285
SEGMENT_UID, TIMECODE_SCALE, TITLE, MUXING_APP, WRITING_APP = 0x73A4, 0x2AD7B1, 0x7BA9, 0x4D80, 0x5741
TRACKS, TRACK_ENTRY, TRACK_NUMBER, TRACK_UID, TRACK_TYPE, TRACK_NAME = 0x1654AE6B, 0xAE, 0xD7, 0x73C5, 0x83, 0x536E
CODEC_ID, CODEC_PRIVATE = 0x86, 0x63A2
VIDEO, WIDTH, HEIGHT, AUDIO, SAMPLE_RATE, CHANNELS = 0xE0, 0xB0, 0xBA, 0xE1, 0xB5, 0x9F
CLUSTER, TIMECODE, POSITION, SIMPLE_BLOCK, BLOCK_GROUP, BLOCK = 0x1F43B675, 0xE7, 0xA7, 0xA3, 0xA0, 0xA1
TAGS, TAG, SIMPLE_TAG, TAG_NAME, TAG_STRING = 0x1254C367, 0x7373, 0x67C8, 0x45A3, 0x4487

# Elements whose contents are read like their neighbours.
OPENED = {SEGMENT, TRACKS, TRACK_ENTRY, VIDEO, AUDIO, CLUSTER, BLOCK_GROUP}
UNKNOWN_SIZE = b"\xff"
# The track number, the time after the cluster's timecode, and flags.
BLOCK_HEADER = struct.Struct(">BhB")
KEY_FRAME = 0x80

# The values of the elements that describe a track, by id.
Track = Mapping[int, bytes]


@dataclass(frozen=True)
class Frame:
    track: int
    time_ms: int
    is_key: bool
    data: bytes


@dataclass
class Fragment:
    timecode: int = 0
    frames: list[Frame] = field(default_factory=list)
    # From the start of the cluster to the end of its last block.
    size: int = 0


def number(data: bytes, at: int, keep_marker: bool = False) -> tuple[int, int]:
    """A number of EBML, and its length."""
    length = 9 - data[at].bit_length()
    value = int.from_bytes(data[at : at + length], "big")
    return (value if keep_marker else value & ((1 << 7 * length) - 1)), length


def elements(data: bytes) -> Iterator[tuple[int, bytes, range]]:
    """The id, the value and the position of each element."""
    at = 0
    while at < len(data):
        kind, kind_length = number(data, at, keep_marker=True)
        size, size_length = number(data, at + kind_length)
        start = at + kind_length + size_length
        end = start if kind in OPENED else start + size
        yield kind, data[start:end], range(at, end)
        at = end


def fragments_of(data: bytes) -> Iterator[Fragment]:
    """Reads lazily, so that the fragments before a damaged one can be read."""
    fragment, start = None, 0
    for kind, value, position in elements(data):
        if kind == CLUSTER:
            if fragment:
                yield fragment
            fragment, start = Fragment(), position.start
        elif kind == TIMECODE:
            fragment.timecode = int.from_bytes(value)
        elif kind in (SIMPLE_BLOCK, BLOCK):
            track, offset, flags = BLOCK_HEADER.unpack_from(value)
            frame = Frame(track & 0x7F, fragment.timecode + offset, bool(flags & KEY_FRAME), value[BLOCK_HEADER.size :])
            fragment.frames.append(frame)
            fragment.size = position.stop - start
    if fragment:
        yield fragment


def element_header(kind: int, size: int, size_bytes: int = 8) -> bytes:
    return kind.to_bytes(4).lstrip(b"\0") + (1 << 7 * size_bytes | size).to_bytes(size_bytes)


def element(kind: int, value: bytes, size_bytes: int = 8) -> bytes:
    return element_header(kind, len(value), size_bytes) + value


def short_elements(values: Mapping[int, bytes]) -> bytes:
    return b"".join(element(kind, value, 1 if len(value) < 127 else 2) for kind, value in values.items() if value)


def track_entry(track_number: int, track: Track) -> bytes:
    if WIDTH in track:
        name, kind, details = b"kvs_video_track", VIDEO, {key: track[key].rjust(2, b"\0") for key in (WIDTH, HEIGHT)}
    else:
        name, kind, details = b"kvs_audio_track", AUDIO, {key: track[key] for key in (SAMPLE_RATE, CHANNELS)}
    entry = short_elements({TRACK_NUMBER: track_number.to_bytes(1), TRACK_UID: track_number.to_bytes(8)})
    entry += short_elements({TRACK_TYPE: track[TRACK_TYPE], TRACK_NAME: name, CODEC_ID: track[CODEC_ID]})
    entry += element(kind, short_elements(details), 4) + short_elements({CODEC_PRIVATE: track[CODEC_PRIVATE]})
    return element(TRACK_ENTRY, entry, 4)


def header(tracks: Iterable[Track]) -> bytes:
    ebml = {EBML_VERSION: b"\1", EBML_READ_VERSION: b"\1", ID_LENGTH_MAX: b"\4", SIZE_LENGTH_MAX: b"\x08"}
    ebml |= {DOC_TYPE: b"matroska", DOC_TYPE_VERSION: b"\2", DOC_TYPE_READ_VERSION: b"\2"}
    info = {SEGMENT_UID: b"kvs-test-case-01", TIMECODE_SCALE: (1_000_000).to_bytes(8), TITLE: b"Kinesis Video SDK"}
    info |= dict.fromkeys([MUXING_APP, WRITING_APP], b"Kinesis Video SDK 1.1.0")
    entries = b"".join(track_entry(at, track) for at, track in enumerate(tracks, 1))
    segment = SEGMENT.to_bytes(4) + UNKNOWN_SIZE + element(INFO, short_elements(info), 2) + element(TRACKS, entries, 4)
    return element(EBML, short_elements(ebml), 1) + segment


def cluster(frames: list[Frame]) -> bytes:
    timecode = frames[0].time_ms
    data = CLUSTER.to_bytes(4) + UNKNOWN_SIZE + short_elements({TIMECODE: timecode.to_bytes(8), POSITION: b"\0"})
    for frame in frames:
        block = BLOCK_HEADER.pack(0x80 | frame.track, frame.time_ms - timecode, KEY_FRAME if frame.is_key else 0)
        data += element(SIMPLE_BLOCK, block + frame.data)
    return data


def tag(name: str, value: str) -> bytes:
    pair = element(TAG_NAME, name.encode()) + element(TAG_STRING, value.encode())
    return element(TAGS, element(TAG, element(SIMPLE_TAG, pair)))
