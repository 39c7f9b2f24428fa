"""Runs DETR in Leat on real footage, and compares the objects with those of its own code.

video_detr.py ENDPOINT LEAT SERVERS_FOLDER
"""

import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from e2e.clients.video.detector_site import Site, camera, encode, resource, wait
from e2e.clients.video.video_analysis import put_media

FRAMES = [0, 150, 300, 450, 600]
# The decoders round differently, which changes objects that the model is unsure of.
CERTAIN_PERCENT = 90
EDGE_PERCENT_MAX = 0.3

Found = tuple[str, float, list[float]]


def in_leat(site: Site, media: bytes, name: str) -> list[Found]:
    """The objects of the second picture. An alert has all objects, and a pause makes one picture enough for a track."""
    model = {"path": "detr/model.onnx", "always": True, "threads": 2}
    detector = {"name": "all", "model": model, "sampling": {"keyFramesOnly": True}}
    spec = {"detectors": [detector], "alerts": [{"name": "all", "stream": {"name": name}}], "retentionHours": 1}
    site.apply([resource("Stream", name, {"shardCount": 1}), resource("VideoStream", name, spec)])
    put_media(site.endpoint, media, time.time(), name)
    [alert] = wait("an alert", lambda: site.records(name))
    found = []
    for it in alert["objects"]:
        left, top, width, height = it["box"].values()
        found.append((it["class"], it["confidencePercent"], [left, top, left + width, top + height]))
    return found


def distances(objects: list[Found], others: list[Found]) -> list[float]:
    """For each certain object, the largest distance of an edge from that of the nearest other object."""

    def distance(one: list[float], other: list[float]) -> float:
        return max(abs(min(max(a, 0), 100) - min(max(b, 0), 100)) for a, b in zip(one, other, strict=True))

    certain = [it for it in objects if it[1] >= CERTAIN_PERCENT]
    return [min(distance(it[2], other[2]) for other in others if other[0] == it[0]) for it in certain]


def compare_boxes(site: Site, servers: Path, folder: Path) -> None:
    found, files = [], []
    for frame in FRAMES:
        still = f"trim=start_frame={frame}:end_frame={frame + 1},setpts=0,tpad=stop_mode=clone:stop_duration=3"
        media, file = encode("-i", str(servers / "vtest.avi"), "-vf", still), folder / f"{frame}.png"
        decode = ["ffmpeg", "-v", "error", "-i", "-", "-vf", "select=eq(n\\,20)", "-frames:v", "1"]
        subprocess.run([*decode, "-sws_flags", "neighbor+accurate_rnd+full_chroma_int", file], input=media, check=True)
        found.append(in_leat(site, media, f"frame-{frame}"))
        files.append(file)
    script = Path(__file__).parents[2] / "destinations/detr_boxes.py"
    reference = [servers / "mlserver/bin/python", script, servers / "detr-resnet-50", *files]
    expected = json.loads(subprocess.check_output(reference, env={**os.environ, "HF_HUB_OFFLINE": "1"}))
    pairs = list(zip(found, expected, strict=True))
    worst = [it for ours, theirs in pairs for it in distances(ours, theirs) + distances(theirs, ours)]
    print(f"objects: {[(len(a), len(b)) for a, b in pairs]}; {len(worst)} comparisons, at most {max(worst):.3f} %")
    assert len(worst) >= 40 and max(worst) < EDGE_PERCENT_MAX, pairs


def check_skipping(site: Site, servers: Path) -> None:
    """No processor runs DETR on one thread for each of these pictures."""
    resources = camera("slow", {"path": "detr/model.onnx", "classes": ["person"], "threads": 1})
    resources[1]["spec"]["detectors"][0]["sampling"] = {"intervalMilliseconds": 0}
    site.apply(resources)
    put_media(site.endpoint, encode("-i", str(servers / "vtest.avi"), "-t", "20"), time.time(), "slow")
    counts = site.wait_for_pictures("slow", 200)
    assert counts["skipped"] > 100 and counts["analysed"] > 1, counts
    wait("the status", lambda: site.status("slow")["SkippedPictures"] == counts["skipped"])
    assert any(it.get("alert") for it in site.records("slow"))


def main(endpoint: str, program: str, servers: str) -> None:
    site = Site(endpoint, program)
    with tempfile.TemporaryDirectory() as folder:
        compare_boxes(site, Path(servers), Path(folder))
    check_skipping(site, Path(servers))


if __name__ == "__main__":
    main(*sys.argv[1:])
