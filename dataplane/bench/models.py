"""Measures Leat's time for a picture with an ONNX model, beside that of ONNX Runtime alone.

    cargo build --release -p dataplane
    pip install numpy onnxruntime==1.32.0
    export LEAT_ONNX_RUNTIME=$(target/release/leat pull --runtime-only)
    python3 dataplane/bench/models.py FOOTAGE MODEL WIDTH HEIGHT

The footage is encoded as in detectors.py, and the model gets one picture in two seconds, on one thread. Leat's time is
from the decoded picture to the objects. The runtime's time is that of `run` in Python, with a tensor that is ready.
Both are warm. The median of five rounds in turn counts. Then Leat gets 20 seconds of the first picture, with noise.
"""

import os
import re
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from pathlib import Path

from detectors import CODECS, encode, put_media, seconds_when_idle, start_leat

os.environ["ORT_DISABLE_TELEMETRY"] = "1"

import numpy as np  # type: ignore[import-not-found, unused-ignore]
import onnxruntime  # type: ignore[import-not-found]

ROUNDS, PICTURES = 5, 10


def runtime_seconds(model: str, width: int, height: int) -> float:
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = 1
    session = onnxruntime.InferenceSession(model, options)
    picture, mask = np.random.default_rng(0).random((1, 3, height, width), np.float32), np.ones((1, height, width), int)
    inputs = {it.name: mask if it.name == "pixel_mask" else picture for it in session.get_inputs()}
    session.run(None, inputs)
    started = time.perf_counter()
    for _ in range(PICTURES):
        session.run(None, inputs)
    return (time.perf_counter() - started) / PICTURES


def leat_metrics(file: Path, model: dict[str, object], interval_ms: int) -> dict[str, float]:
    detector = {
        "name": "eye",
        "model": model,
        "sampling": {"intervalMilliseconds": interval_ms},
        "stream": {"name": "gate"},
    }
    with start_leat({"detectors": [detector]}) as (leat, address):

        def metrics() -> dict[str, float]:
            with urllib.request.urlopen(f"http://{address}/metrics") as response:
                found = re.findall(r"^leat_video_model_(\w+)_total\S+ (\S+)", response.read().decode(), re.MULTILINE)
            return {name: float(value) for name, value in found}

        put_media(address, file)
        before = None
        while before != (now := metrics()) or not now:
            before = now
            seconds_when_idle(leat)
        return now


def main(footage: str, model: str, width: int, height: int) -> None:
    size = {"widthPixels": width, "heightPixels": height}
    settings: dict[str, object] = {"path": str(Path(model).resolve()), "input": size, "threads": 1}
    with tempfile.TemporaryDirectory() as directory:
        file, still = Path(directory, "video.mkv"), f"{directory}/still.mkv"
        encode(footage, CODECS["H.264"], file)
        rounds = []
        for _ in range(ROUNDS):
            found = leat_metrics(file, {**settings, "always": True}, 2000)
            ours, alone = found["seconds"] / found["analysed_pictures"], runtime_seconds(model, width, height)
            rounds.append((ours, alone, ours / alone))
        ours, alone, ratio = map(statistics.median, zip(*rounds, strict=True))
        ratios = " ".join(f"{it[2]:.2f}" for it in rounds)
        print(f"Leat {1000 * ours:.1f} ms, the runtime {1000 * alone:.1f} ms, ratio {ratio:.2f} ({ratios})")
        frozen = ["-vf", "trim=end_frame=1,tpad=stop_mode=clone:stop_duration=20,noise=alls=8:allf=t"]
        subprocess.run(["ffmpeg", "-v", "error", "-i", footage, *frozen, "-preset", "ultrafast", still], check=True)
        encode(still, CODECS["H.264"], file)
        print("a still scene:", leat_metrics(file, settings, 500))


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4]))
