"""Labels the people and vehicles that pass through clips, for `score.py`. It writes CLIP.json beside each clip.

    e2e/destinations/install-model.sh
    servers=/var/tmp/leat-e2e-servers
    e2e/.venv/bin/uv pip install --python $servers/mlserver --no-deps opencv-python-headless
    $servers/mlserver/bin/python dataplane/bench/motion/label.py $servers/detr-resnet-50 CLIP...

The model DETR finds the objects in each picture that the detector sees, two a second. Optical flow links the boxes of
an object, but adds none, because it drifts.
"""

import json
import subprocess
import sys
from pathlib import Path
from typing import Any, TypeAlias

import cv2  # type: ignore[import-not-found]
import numpy as np  # type: ignore[import-not-found, unused-ignore]
import torch  # type: ignore[import-not-found]
from transformers import DetrForObjectDetection, DetrImageProcessor  # type: ignore[import-not-found]

WIDTH, HEIGHT, FRAMES_PER_SECOND = 640, 400, 20
LABEL_EACH, GAP_MAX = FRAMES_PER_SECOND // 2, 2 * FRAMES_PER_SECOND
CLASSES = {"person", "car", "truck", "bus"}
CONFIDENCE_MIN, FIT_MIN = 0.9, 0.2

Array: TypeAlias = np.ndarray[Any, Any]
# The left, top, right and bottom edge in pixels, by the number of the frame.
Track = dict[int, Array]


def read(clip: str) -> Array:
    options = f"-vf fps={FRAMES_PER_SECOND},scale={WIDTH}:{HEIGHT} -pix_fmt rgb24 -f rawvideo -"
    video = subprocess.check_output(["ffmpeg", "-v", "error", "-i", clip, *options.split()])
    return np.frombuffer(video, np.uint8).reshape(-1, HEIGHT, WIDTH, 3)


def overlap(a: Array, b: Array) -> float:
    common = np.prod((np.minimum(a[2:], b[2:]) - np.maximum(a[:2], b[:2])).clip(0))
    return float(common / (np.prod(a[2:] - a[:2]) + np.prod(b[2:] - b[:2]) - common))


def detect(processor: DetrImageProcessor, model: DetrForObjectDetection, frame: Array) -> list[Array]:
    with torch.inference_mode():
        outputs = model(**processor([frame.copy()], return_tensors="pt"))
    [found] = processor.post_process_object_detection(outputs, CONFIDENCE_MIN, [(HEIGHT, WIDTH)])
    boxes: list[Array] = []
    for label, box in zip(found["labels"].tolist(), found["boxes"].numpy(), strict=True):
        if model.config.id2label[label] in CLASSES and all(overlap(box, other) < 0.6 for other in boxes):
            boxes.append(box)
    return boxes


def follow(greys: list[Array], start: int, box: Array, direction: int) -> Track:
    """Follows a box by the median flow of points in it, until the next labelled frame or until it is lost."""
    track = {start: box}
    grid = np.mgrid[0.25:0.75:4j, 0.2:0.8:4j].reshape(2, -1).T
    for at in range(start + direction, start + direction * (LABEL_EACH + 1), direction):
        if not 0 <= at < len(greys):
            break
        centre, size = (box[:2] + box[2:]) / 2, box[2:] - box[:2]
        points = (box[:2] + grid * size).astype(np.float32)
        moved, found, _ = cv2.calcOpticalFlowPyrLK(greys[at - direction], greys[at], points, None, winSize=(11, 11))
        if found.sum() < len(grid) / 2:
            break
        points, moved = points[found.ravel() == 1], moved[found.ravel() == 1]
        before, after = (np.linalg.norm(it[:, None] - it, axis=2) + 0.01 for it in (points, moved))
        centre, size = centre + np.median(moved - points, axis=0), size * np.median(after / before)
        if not (0 < centre[0] < WIDTH and 0 < centre[1] < HEIGHT):
            break
        track[at] = box = np.concatenate([centre - size / 2, centre + size / 2])
    return track


def fit(one: Track, other: Track) -> float:
    return float(np.mean([overlap(one[at], other[at]) for at in one.keys() & other.keys()] or [0]))


def label(processor: DetrImageProcessor, model: DetrForObjectDetection, clip: str) -> list[Track]:
    frames = read(clip)
    greys = [cv2.cvtColor(frame, cv2.COLOR_RGB2GRAY) for frame in frames]
    tracks: list[Track] = []
    # The flow of each track since the last labelled frame, by the index of the track.
    flows: dict[int, Track] = {}
    for at in range(0, len(frames), LABEL_EACH):
        backward = dict(enumerate(follow(greys, at, box, -1) for box in detect(processor, model, frames[at])))
        fits = [(fit(flow, back), index, new) for index, flow in flows.items() for new, back in backward.items()]
        for value, index, new in sorted(fits, reverse=True):
            if value > FIT_MIN and new in backward and at not in tracks[index]:
                tracks[index][at] = backward.pop(new)[at]
        tracks += [{at: back[at]} for back in backward.values()]
        places = {index: it[at] for index, it in flows.items() if at in it and at - max(tracks[index]) < GAP_MAX}
        places |= {index: track[at] for index, track in enumerate(tracks) if at in track}
        flows = {index: follow(greys, at, box, 1) for index, box in places.items()}
    return tracks


def main(model_folder: str, *clips: str) -> None:
    processor = DetrImageProcessor.from_pretrained(model_folder, do_resize=False)
    model = DetrForObjectDetection.from_pretrained(model_folder)
    size = np.array([WIDTH, HEIGHT] * 2)
    for clip in clips:
        tracks = [
            {at // LABEL_EACH: (100 * box / size).clip(0, 100).tolist() for at, box in track.items()}
            for track in label(processor, model, clip)
        ]
        Path(f"{clip}.json").write_text(json.dumps(tracks))
        print(f"{clip}: {len(tracks)} objects", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
