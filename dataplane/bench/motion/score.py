"""Counts what a motion detector with default settings reports in clips, and compares it with the labels of `label.py`.

    cargo build -p vision --example motion
    python3 dataplane/bench/motion/score.py CLIP...

A labelled object passes if it moves by its own size, and if its box has at least 0.3 % of the picture for one second.
The object is reported if half of its box is within a reported box of at most ten times its area: a group of people is
one object for motion detection. In a clip without labels nothing may pass, so each reported object is false.
"""

import json
import os
import subprocess
import sys
from pathlib import Path

DETECTOR = os.environ.get("DETECTOR", str(Path(__file__).resolve().parents[3] / "target/debug/examples/motion"))
AREA_PERCENT_MIN = 0.3

# The left, top, right and bottom edge, in percent.
Box = list[float]
# The boxes of a labelled object by the number of the picture, or those of a picture by the id of the track.
Boxes = dict[str, Box]


def detect(clip: str) -> list[Boxes]:
    # These are the pictures that `label.py` takes.
    options = "-vf fps=20,framestep=10 -pix_fmt yuv420p -f yuv4mpegpipe -"
    video = subprocess.check_output(["ffmpeg", "-v", "error", "-i", clip, *options.split()])
    return [json.loads(line) for line in subprocess.check_output([DETECTOR], input=video).splitlines()]


def area(box: Box) -> float:
    return max(box[2] - box[0], 0) * max(box[3] - box[1], 0) / 100


def passes(label: Boxes) -> bool:
    boxes = [box for box in label.values() if area(box) >= AREA_PERCENT_MIN]

    def moves(axis: int) -> bool:
        centres = [(box[axis] + box[axis + 2]) / 2 for box in boxes]
        return max(centres) - min(centres) >= min(box[axis + 2] - box[axis] for box in boxes)

    return len(boxes) >= 3 and (moves(0) or moves(1))


def tracks_at(label: Boxes, pictures: list[Boxes]) -> set[str]:
    def covers(found: Box, box: Box) -> bool:
        common = [max(found[0], box[0]), max(found[1], box[1]), min(found[2], box[2]), min(found[3], box[3])]
        return area(common) >= area(box) / 2 and area(found) <= 10 * area(box)

    return {id for at, box in label.items() for id, found in pictures[int(at)].items() if covers(found, box)}


def count_with_own_track(candidates: list[set[str]]) -> int:
    """The size of a maximum matching between objects and tracks."""
    owners: dict[str, int] = {}

    def assign(owner: int, tried: set[str]) -> bool:
        while untried := candidates[owner] - tried:
            tried.add(track := min(untried))
            if track not in owners or assign(owners[track], tried):
                owners[track] = owner
                return True
        return False

    return sum(assign(owner, set()) for owner in range(len(candidates)))


def main(*clips: str) -> None:
    print("clip\tseconds\ttracks\tpassing\treported\twith a track of their own")
    for clip in clips:
        pictures, file = detect(clip), Path(f"{clip}.json")
        labels = json.loads(file.read_text()) if file.exists() else []
        found = [tracks_at(label, pictures) for label in labels if passes(label)]
        tracks = {id for picture in pictures for id in picture}
        counts = [len(tracks), len(found), sum(map(bool, found)), count_with_own_track(found)]
        print(Path(clip).name, len(pictures) // 2, *counts, sep="\t", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
