"""Labels the people and vehicles that pass through clips, for `score.py`. It writes CLIP.json beside each clip.

    e2e/destinations/install-model.sh
    servers=/var/tmp/leat-e2e-servers
    e2e/.venv/bin/uv pip install --python $servers/mlserver --no-deps opencv-python-headless
    $servers/mlserver/bin/python dataplane/bench/motion/label.py $servers/detr-resnet-50 CLIP...

The model DETR finds the objects every two seconds, and optical flow follows them in between.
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
LABEL_EACH, SAMPLE_EACH = 2 * FRAMES_PER_SECOND, FRAMES_PER_SECOND // 2
CLASSES = {"person", "car", "truck", "bus"}
CONFIDENCE_MIN = 0.9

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


def label(processor: DetrImageProcessor, model: DetrForObjectDetection, clip: str) -> list[Track]:
    frames = read(clip)
    greys = [cv2.cvtColor(frame, cv2.COLOR_RGB2GRAY) for frame in frames]
    tracks: list[Track] = []
    for at in range(LABEL_EACH // 2, len(frames), LABEL_EACH):
        earlier = [track for track in tracks if at - LABEL_EACH in track]
        for box in detect(processor, model, frames[at]):
            back = follow(greys, at, box, -1)
            fits = [np.mean([overlap(it[n], back[n]) for n in back if n in it] or [0]) for it in earlier]
            if fits and max(fits) > 0.2:
                track = earlier.pop(int(np.argmax(fits)))
                track.update({n: place for n, place in back.items() if at - n <= LABEL_EACH // 2})
            else:
                tracks.append(track := back)
            track.update(follow(greys, at, box, 1))
    return tracks


def main(model_folder: str, *clips: str) -> None:
    processor = DetrImageProcessor.from_pretrained(model_folder, do_resize=False)
    model = DetrForObjectDetection.from_pretrained(model_folder)
    size = np.array([WIDTH, HEIGHT] * 2)
    for clip in clips:
        tracks = [
            {n // SAMPLE_EACH: (100 * it[n] / size).clip(0, 100).tolist() for n in sorted(it) if n % SAMPLE_EACH == 0}
            for it in label(processor, model, clip)
        ]
        Path(f"{clip}.json").write_text(json.dumps(tracks))
        print(f"{clip}: {len(tracks)} objects", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
