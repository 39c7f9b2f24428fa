"""Measures how often Leat names enrolled people, and how often it takes strangers for them.

    cargo build --release -p dataplane
    export LEAT_ONNX_RUNTIME=$(target/release/leat pull --runtime-only)
    python3 dataplane/bench/faces.py ENROLLED OTHER [DETECTION.onnx RECOGNITION.onnx]

ENROLLED and OTHER are folders with one square photo of each person, in the same order. Two collections each get half of
the people from ENROLLED, so that everybody is once staff and once a stranger. The photos of OTHER are searched with
SearchFacesByImage. Then they are scaled, and each one crosses the picture of a noisy camera in two seconds.
"""

import base64
import json
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections import Counter
from datetime import datetime
from pathlib import Path
from typing import Any

from detectors import LEAT, START, put_media, seconds_when_idle, start_leat

PHOTO_PIXELS, SECONDS = [320, 160, 100], 5
HALVES = ["even", "odd"]


def call(address: str, service: str, target: str, request: dict[str, Any]) -> dict[str, Any]:
    command = ["curl", "-s", "--user", "any:any", "--aws-sigv4", f"aws:amz:us-east-1:{service}", "--data-binary", "@-"]
    command += ["-Hcontent-type: application/x-amz-json-1.1", f"-Hx-amz-target: {target}", f"http://{address}"]
    response: dict[str, Any] = json.loads(subprocess.check_output(command, input=json.dumps(request).encode()))
    assert "no faces" in response.get("message", "no faces"), response
    return response


def with_photo(address: str, operation: str, half: str, photo: Path, **more: object) -> dict[str, Any]:
    request = {"CollectionId": half, "Image": {"Bytes": base64.b64encode(photo.read_bytes()).decode()}, **more}
    return call(address, "rekognition", f"RekognitionService.{operation}", request)


def records(address: str) -> list[dict[str, Any]]:
    command = [LEAT, "tail", "gate", "--from", "oldest", "--no-follow", "--endpoint", f"http://{address}"]
    return [json.loads(line) for line in subprocess.check_output(command).splitlines()]


def report(title: str, people: int, results: dict[tuple[str, int], set[str]]) -> None:
    """`results` has all that Leat has said about a person for a collection: numbers of people, or other results."""
    counts: Counter[str] = Counter()
    for person in range(people):
        own, other = (results.get((HALVES[(person + shift) % 2], person), set()) for shift in (0, 1))
        counts["staff with only the right name"] += own == {str(person)}
        counts["staff with a wrong name"] += any(it.isdigit() and it != str(person) for it in own)
        counts["staff taken for strangers"] += "Stranger" in own
        counts["strangers taken for staff"] += any(it.isdigit() for it in other)
        counts["strangers reported as such"] += "Stranger" in other
    print(f"{title}: " + ", ".join(f"{count} of {people} {what}" for what, count in counts.items()), flush=True)


def search_photos(address: str, photos: list[Path]) -> None:
    results, right, wrong = {}, [], []
    for person, photo in enumerate(photos):
        for half in HALVES:
            found = with_photo(address, "SearchFacesByImage", half, photo, FaceMatchThreshold=0)
            matches = [(it["Similarity"], it["Face"]["ExternalImageId"]) for it in found.get("FaceMatches", [])]
            results[half, person] = {name for similarity, name in matches if similarity >= 80} or {"Stranger"}
            right += [similarity for similarity, name in matches if name == str(person)]
            wrong += [similarity for similarity, name in matches if name != str(person)]
    report("photos", len(photos), results)
    print(f"  similarity of one person: at least {min(right)}; of two people: at most {max(wrong)}")


def film(photos: list[Path], pixels: int, file: Path) -> None:
    listed = file.with_suffix(".txt")
    listed.write_text("".join(f"file '{it.resolve()}'\nduration {SECONDS}\n" for it in [*photos, photos[-1]]))
    scene = (
        f"[1]scale={pixels}:{pixels}:flags=area[photo];[0][photo]overlay=x='100+80*mod(t,{SECONDS})':y=20:"
        f"enable='between(mod(t,{SECONDS}),0.2,2.2)',noise=alls=6:allf=t"
    )
    command = ["ffmpeg", "-nostdin", "-v", "error", "-y", "-f", "lavfi", "-i", "color=c=0xd0d0d0:size=1280x720:rate=4"]
    command += ["-f", "concat", "-safe", "0", "-i", str(listed), "-filter_complex", scene]
    command += f"-t {SECONDS * len(photos)} -c:v libx264 -preset veryfast -crf 26 -pix_fmt yuv420p -g 8".split()
    subprocess.run([*command, "-cluster_time_limit", "10000", "-cluster_size_limit", "40M", str(file)], check=True)


def analysed_pictures(address: str) -> float:
    with urllib.request.urlopen(f"http://{address}/metrics") as response:
        lines = response.read().decode().splitlines()
    return sum(float(it.split()[-1]) for it in lines if it.startswith("leat_video_model_analysed_pictures_total"))


def search_video(leat: subprocess.Popen[bytes], address: str, photos: list[Path], pixels: int) -> None:
    with tempfile.TemporaryDirectory() as directory:
        film(photos, pixels, Path(directory, "door.mkv"))
        earlier = len(records(address))
        put_media(address, Path(directory, "door.mkv"))
    before = None
    while before != (before := analysed_pictures(address)):
        seconds_when_idle(leat)
        time.sleep(2)
    results: dict[tuple[str, int], set[str]] = {}
    widths = []
    for record in records(address)[earlier:]:
        person = int(datetime.fromisoformat(record["producerTime"]).timestamp() - START) // SECONDS
        widths.append(record["box"]["widthPercent"] * 12.8)
        if record["event"] == "Identified":
            face = record["face"]
            results.setdefault((record["detector"], person), set()).add(face.get("name", face["result"]))
    report(f"video, faces {statistics.median(widths):.0f} pixels wide", len(photos), results)


def main(enrolled: list[Path], other: list[Path], models: list[str]) -> None:
    spec = {
        field: {"path": str(Path(it).resolve())}
        for field, it in zip(["detection", "recognition"], models, strict=False)
    }
    detectors = [{"name": half, "faces": {"collection": half}, "stream": {"name": "gate"}} for half in HALVES]
    with start_leat({"detectors": detectors}, [("FaceCollection", half, spec) for half in HALVES]) as (leat, address):
        indexed = [
            with_photo(address, "IndexFaces", HALVES[person % 2], photo, ExternalImageId=str(person), MaxFaces=1)
            for person, photo in enumerate(enrolled)
        ]
        print(f"enrolled {sum(len(it['FaceRecords']) for it in indexed)} of {len(enrolled)} people", flush=True)
        search_photos(address, other)
        for pixels in PHOTO_PIXELS:
            search_video(leat, address, other, pixels)


if __name__ == "__main__":
    main(sorted(Path(sys.argv[1]).glob("*.jpg")), sorted(Path(sys.argv[2]).glob("*.jpg")), sys.argv[3:])
