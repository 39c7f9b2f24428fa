"""Measures the processor time of a motion detector and of GetImages, beside that of ffmpeg on one thread.

    cargo build --release -p dataplane
    python3 dataplane/bench/detectors.py FOOTAGE

The first 20 seconds of the file become 1080p with 25 frames a second, 4 Mbit/s and a key frame each two seconds.
Leat's time is that of the server and its decoders, until it is idle. Beside the detector, ffmpeg only decodes. Beside
GetImages, it also writes the same pictures as JPEG. The median of three runs in turn counts.
"""

import json
import os
import resource
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path

LEAT = os.environ.get("LEAT", str(Path(__file__).resolve().parents[2] / "target/release/leat"))
SECONDS = 20
START = int(time.time())
IMAGE_INTERVALS_MS = [200, 1000, 3000]
CODECS = {
    "H.264": "-c:v libx264 -preset veryfast -bf 0 -g 50 -sc_threshold 0",
    "H.265": "-c:v libx265 -preset ultrafast -x265-params keyint=50:scenecut=0:bframes=0:open-gop=0:log-level=none",
}


def encode(footage: str, codec: str, file: Path) -> None:
    options = f"-t {SECONDS} -an -vf scale=1920:1080,fps=25 -pix_fmt yuv420p {codec} -b:v 4M"
    options += " -cluster_time_limit 10000 -cluster_size_limit 40M -y"
    subprocess.run(["ffmpeg", "-v", "error", "-i", footage, *options.split(), file], check=True)


def ffmpeg_seconds(file: Path, image_interval_ms: int = 0) -> float:
    images = f"-vf framestep={image_interval_ms // 40} -c:v mjpeg -q:v 4 -threads 1" if image_interval_ms else ""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    subprocess.run(
        ["ffmpeg", "-v", "error", "-threads", "1", "-i", file, *images.split(), "-f", "null", "-"], check=True
    )
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def seconds_of(process: subprocess.Popen[bytes]) -> float:
    """The time of a process and of its children. A child counts only when it has ended."""
    fields = Path(f"/proc/{process.pid}/stat").read_text().rsplit(")", 1)[1].split()
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


def seconds_when_idle(process: subprocess.Popen[bytes]) -> float:
    before = -1.0
    while True:
        time.sleep(2)
        seconds = seconds_of(process)
        if seconds - before < 0.05:
            return seconds
        before = seconds


@contextmanager
def start_leat(
    settings: dict[str, object], others: Iterable[tuple[str, str, object]] = ()
) -> Iterator[tuple[subprocess.Popen[bytes], str]]:
    """`others` are more resources: the kind, the name and the spec of each."""
    own = [("Stream", "gate", {"shardCount": 1}), ("VideoStream", "gate", {"retentionHours": 1, **settings})]
    resources = [
        {"apiVersion": "leat.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec}
        for kind, name, spec in [*own, *others]
    ]
    with socket.create_server(("127.0.0.1", 0)) as probe:
        address = f"127.0.0.1:{probe.getsockname()[1]}"
    with tempfile.TemporaryDirectory() as directory:
        manifest = Path(directory, "gate.yaml")
        manifest.write_text("\n---\n".join(map(json.dumps, resources)))
        command = [LEAT, "standalone", "--listen", address, "--data-dir", f"{directory}/data", "-f", str(manifest)]
        with subprocess.Popen(command, stderr=subprocess.DEVNULL) as leat:
            try:
                seconds_when_idle(leat)
                yield leat, address
            finally:
                leat.terminate()


def post(url: str, body: str, *headers: str) -> bytes:
    command = ["curl", "-sf", "--user", "any:any", "--aws-sigv4", "aws:amz:us-east-1:kinesisvideo"]
    return subprocess.check_output([*command, *(f"-H{it}" for it in headers), "--data-binary", body, url])


def put_media(address: str, file: Path) -> None:
    times = ["x-amzn-fragment-timecode-type: RELATIVE", f"x-amzn-producer-start-timestamp: {START}"]
    acks = post(f"http://{address}/putMedia", f"@{file}", "x-amzn-stream-name: gate", *times)
    assert b"PERSISTED" in acks and b"ERROR" not in acks, acks


def detector_seconds(file: Path, key_frames_only: bool) -> float:
    detector = {"name": "eye", "motion": {}, "sampling": {"keyFramesOnly": key_frames_only}, "stream": {"name": "gate"}}
    with start_leat({"detectors": [detector]}) as (leat, address):
        before = seconds_of(leat)
        put_media(address, file)
        return seconds_when_idle(leat) - before


def images_seconds(leat: subprocess.Popen[bytes], address: str, interval_ms: int) -> float:
    request = {"StreamName": "gate", "ImageSelectorType": "PRODUCER_TIMESTAMP", "SamplingInterval": interval_ms}
    request |= {"StartTimestamp": START, "EndTimestamp": START + SECONDS - 0.1, "Format": "JPEG"}
    before = seconds_of(leat)
    while True:
        page = json.loads(post(f"http://{address}/getImages", json.dumps(request), "content-type: application/json"))
        assert page["Images"] and all("ImageContent" in image for image in page["Images"])
        if "NextToken" not in page:
            return seconds_of(leat) - before
        request["NextToken"] = page["NextToken"]


def main(footage: str) -> None:
    with tempfile.TemporaryDirectory() as directory:
        file = Path(directory, "video.mkv")
        for name, codec in CODECS.items():
            encode(footage, codec, file)
            runs = [
                (detector_seconds(file, False), detector_seconds(file, True), ffmpeg_seconds(file)) for _ in range(3)
            ]
            default, keys, ffmpeg = (statistics.median(times) / SECONDS for times in zip(*runs, strict=True))
            print(f"{name}, share of a processor: {default:.1%}; with keyFramesOnly {keys:.1%}; ffmpeg {ffmpeg:.1%}")
            with start_leat({}) as (leat, address):
                put_media(address, file)
                for ms in IMAGE_INTERVALS_MS:
                    ratios = [images_seconds(leat, address, ms) / ffmpeg_seconds(file, ms) for _ in range(3)]
                    print(f"{name}, an image each {ms} ms: {statistics.median(ratios):.2f} times ffmpeg's time")


if __name__ == "__main__":
    main(sys.argv[1])
