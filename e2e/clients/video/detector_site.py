"""A running `leat standalone`, as the tests of models use it."""

import json
import re
import subprocess
import time
import urllib.request
from collections.abc import Callable
from typing import Any

from e2e.clients.video.video_analysis import records
from e2e.clients.video.video_cases import Server

WAIT_SECONDS_MAX = 180


def wait[T](what: str, check: Callable[[], T | None]) -> T:
    deadline = time.time() + WAIT_SECONDS_MAX
    while not (found := check()):
        assert time.time() < deadline, f"waited in vain for {what}"
        time.sleep(0.1)
    return found


def encode(*inputs: str) -> bytes:
    """Makes fragments of two seconds."""
    output = "-c:v libx264 -preset veryfast -pix_fmt yuv420p -r 10 -g 20 -sc_threshold 0"
    output += " -cluster_time_limit 10000 -cluster_size_limit 40M -f matroska -"
    return subprocess.check_output(["ffmpeg", "-nostdin", "-v", "error", *inputs, *output.split()])


def encode_photo(*inputs: str) -> bytes:
    return subprocess.check_output(
        ["ffmpeg", "-nostdin", "-v", "error", *inputs, "-frames:v", "1", "-q:v", "2", "-f", "mjpeg", "-"]
    )


class Site:
    def __init__(self, endpoint: str, program: str) -> None:
        self.endpoint, self.program = endpoint, program

    def run(self, *arguments: str, resources: list[dict[str, Any]]) -> subprocess.CompletedProcess[str]:
        text = "\n---\n".join(map(json.dumps, resources))
        return subprocess.run([self.program, *arguments, "-f", "-"], input=text, capture_output=True, text=True)

    def apply(self, resources: list[dict[str, Any]]) -> None:
        applied = self.run("apply", "--endpoint", self.endpoint, resources=resources)
        assert applied.returncode == 0, applied.stderr

    def status(self, name: str) -> dict[str, Any]:
        command = ["curl", "-sf", "--aws-sigv4", "aws:amz:us-east-1:leat", "--user", "any:any", self.endpoint]
        command += [
            "-H",
            "content-type: application/x-amz-json-1.1",
            "-H",
            "x-amz-target: LeatResources_v1.GetVideoStatus",
        ]
        return json.loads(subprocess.check_output([*command, "-d", json.dumps({"Name": name})]))

    def pictures(self, name: str) -> dict[str, int]:
        """The numbers of analysed, still and skipped pictures."""
        with urllib.request.urlopen(f"{self.endpoint}/metrics") as response:
            pattern = rf'leat_video_model_(\w+)_pictures_total{{video_stream="{name}"}} (\d+)'
            return {kind: int(count) for kind, count in re.findall(pattern, response.read().decode())}

    def wait_for_pictures(self, name: str, count: int) -> dict[str, int]:
        wait(f"{count} pictures of {name}", lambda: count <= sum(self.pictures(name).values()))
        return self.pictures(name)

    def records(self, stream: str) -> list[dict[str, Any]]:
        found = records(Server(self.endpoint).client("kinesis"), stream)
        return list(iter(lambda: next(found), None))


def resource(kind: str, name: str, spec: dict[str, Any]) -> dict[str, Any]:
    return {"apiVersion": "leat.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec}


def camera(name: str, model: dict[str, Any]) -> list[dict[str, Any]]:
    """A video stream whose detections and alerts go to a stream with the same name."""
    detector = {"name": "people", "model": model, "stream": {"name": name}}
    spec = {"retentionHours": 1, "detectors": [detector], "alerts": [{"name": "visitor", "stream": {"name": name}}]}
    return [resource("Stream", name, {"shardCount": 1}), resource("VideoStream", name, spec)]
