"""Measures the processor time of a motion detector, beside that of ffmpeg for decoding the same video on one thread.

    cargo build --release -p dataplane
    python3 dataplane/bench/detectors.py FOOTAGE

The first 20 seconds of the file become 1080p with 25 frames a second, 4 Mbit/s and a key frame each two seconds.
Leat's time is that of the server and its decoders, from the upload until it is idle. The median of three runs in turn
counts.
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
from pathlib import Path

LEAT = os.environ.get("LEAT", str(Path(__file__).resolve().parents[2] / "target/release/leat"))
SECONDS = 20
CODECS = {
    "H.264": "-c:v libx264 -preset veryfast -bf 0 -g 50 -sc_threshold 0",
    "H.265": "-c:v libx265 -preset ultrafast -x265-params keyint=50:scenecut=0:bframes=0:open-gop=0:log-level=none",
}


def encode(footage: str, codec: str, file: Path) -> None:
    options = f"-t {SECONDS} -an -vf scale=1920:1080,fps=25 -pix_fmt yuv420p {codec} -b:v 4M"
    options += " -cluster_time_limit 10000 -cluster_size_limit 40M -y"
    subprocess.run(["ffmpeg", "-v", "error", "-i", footage, *options.split(), file], check=True)


def ffmpeg_seconds(file: Path) -> float:
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    subprocess.run(["ffmpeg", "-v", "error", "-threads", "1", "-i", file, "-f", "null", "-"], check=True)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def seconds_when_idle(process: subprocess.Popen[bytes]) -> float:
    """The time of a process and of its children. A child counts only when it has ended."""
    before = -1.0
    while True:
        time.sleep(3)
        fields = Path(f"/proc/{process.pid}/stat").read_text().rsplit(")", 1)[1].split()
        seconds = sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")
        if seconds - before < 0.05:
            return seconds
        before = seconds


def leat_seconds(file: Path, key_frames_only: bool) -> float:
    detector = {"name": "eye", "motion": {}, "sampling": {"keyFramesOnly": key_frames_only}, "stream": {"name": "gate"}}
    specs = {"Stream": {"shardCount": 1}, "VideoStream": {"retentionHours": 1, "detectors": [detector]}}
    head = {"apiVersion": "leat.dev/v1alpha1", "metadata": {"name": "gate"}}
    with socket.create_server(("127.0.0.1", 0)) as probe:
        address = f"127.0.0.1:{probe.getsockname()[1]}"
    with tempfile.TemporaryDirectory() as directory:
        manifest = Path(directory, "gate.yaml")
        manifest.write_text(
            "\n---\n".join(json.dumps({**head, "kind": kind, "spec": it}) for kind, it in specs.items())
        )
        command = [LEAT, "standalone", "--listen", address, "--data-dir", f"{directory}/data", "-f", str(manifest)]
        with subprocess.Popen(command, stderr=subprocess.DEVNULL) as leat:
            try:
                before = seconds_when_idle(leat)
                put = ["curl", "-sf", "--data-binary", f"@{file}", f"http://{address}/putMedia", "--user", "any:any"]
                put += ["--aws-sigv4", "aws:amz:us-east-1:kinesisvideo", "-H", "x-amzn-stream-name: gate"]
                acks = subprocess.check_output([*put, "-H", "x-amzn-fragment-timecode-type: RELATIVE"])
                assert b"PERSISTED" in acks and b"ERROR" not in acks, acks
                return seconds_when_idle(leat) - before
            finally:
                leat.terminate()


def main(footage: str) -> None:
    with tempfile.TemporaryDirectory() as directory:
        file = Path(directory, "video.mkv")
        for name, codec in CODECS.items():
            encode(footage, codec, file)
            runs = [(leat_seconds(file, False), leat_seconds(file, True), ffmpeg_seconds(file)) for _ in range(3)]
            default, keys, ffmpeg = (statistics.median(times) / SECONDS for times in zip(*runs, strict=True))
            print(f"{name}, share of a processor: {default:.1%}; with keyFramesOnly {keys:.1%}; ffmpeg {ffmpeg:.1%}")


if __name__ == "__main__":
    main(sys.argv[1])
