"""The files of video/src/main/java/Producer.java, in the current directory.

    video_producer.py prepare    writes its frames and its native library
    video_producer.py check      compares the stream with the frames and with producer.log
"""

import re
import subprocess
import sys
import zipfile
from collections import Counter
from pathlib import Path

import boto3

STREAM = "camera"
FRAMES = 10
# GetClip returns at most 200 fragments, including those that were sent twice.
CLIP_SECONDS = 30


def ffmpeg(*arguments: str) -> str:
    return subprocess.run(["ffmpeg", "-v", "error", "-y", *arguments], check=True, stdout=subprocess.PIPE, text=True).stdout


def prepare() -> None:
    ffmpeg("-f", "lavfi", "-i", f"testsrc=size=320x180:rate={FRAMES}:duration=1", "-pix_fmt", "yuv420p", "-bf", "0", "all.h264")
    ffmpeg("-i", "all.h264", "-c", "copy", "-f", "image2", "%d.h264")
    ffmpeg("-i", "1.h264", "-c", "copy", "-bsf:v", "filter_units=pass_types=7-8", "header.h264")
    [jar] = (Path(__file__).parents[1] / "sdk/video/target/dependency").glob("*-producer-sdk-java-*.jar")
    library = "libKinesisVideoProducerJNI.so"
    Path(library).write_bytes(zipfile.ZipFile(jar).read(f"lib/ubuntu/{library}"))


def pictures(file: str) -> list[str]:
    """The hashes of the decoded pictures."""
    lines = ffmpeg("-i", file, "-fps_mode", "passthrough", "-f", "framemd5", "-").splitlines()
    return [line.split()[-1] for line in lines if not line.startswith("#")]


def check() -> None:
    log = Path("producer.log").read_text()
    persisted = {number: int(millis) // 1000 for millis, number in re.findall(r"^persisted (\d+) (\d+)$", log, re.M)}
    archive = boto3.client("kinesis-video-archived-media")
    pages = archive.get_paginator("list_fragments").paginate(StreamName=STREAM)
    listed = Counter(fragment["FragmentNumber"] for page in pages for fragment in page["Fragments"])
    assert persisted and all(listed[number] == 1 for number in persisted), (persisted, listed)

    [start], end = re.findall(r"^start (\d+)000$", log, re.M), max(persisted.values()) + 1
    for first in range(int(start), end, CLIP_SECONDS):
        seconds = min(CLIP_SECONDS, end - first)
        times = {"StartTimestamp": first, "EndTimestamp": first + seconds - 0.5}
        selector = {"FragmentSelectorType": "PRODUCER_TIMESTAMP", "TimestampRange": times}
        Path("clip.mp4").write_bytes(archive.get_clip(StreamName=STREAM, ClipFragmentSelector=selector)["Payload"].read())
        found = pictures("clip.mp4")
        assert found == pictures("all.h264") * seconds, f"{len(found)} pictures in {seconds} seconds from {first}:\n{log}"


{"prepare": prepare, "check": check}[sys.argv[1]]()
