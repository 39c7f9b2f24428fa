"""Sends a loud tone, silence and a quiet tone, and checks what the detectors of `aac` and `pcm-mulaw` report.

    video_audio.py ENDPOINT

Each of these video streams writes to the stream of the same name.
"""

import math
import sys
import time
from typing import Any

from e2e.clients.video.video_analysis import records
from e2e.clients.video.video_client import client, ffmpeg, put_media, wait

SOUND = ["-f", "lavfi", "-i", "aevalsrc='sin(2*PI*440*t)*if(lt(t,2),0.5,if(lt(t,6),0,0.02))':sample_rate=16000:duration=9"]


def decibels(amplitude: float) -> float:
    return 20 * math.log10(amplitude / math.sqrt(2))


def check(endpoint: str, name: str) -> None:
    media = ffmpeg(*SOUND, "-c:a", name.replace("-", "_"), "-cluster_time_limit", "1000", "-f", "matroska", "-")
    assert put_media(endpoint, name, [media], time.time())
    found: list[dict[str, Any]] = []
    arriving = records(client("kinesis", endpoint), name)

    def levels() -> list[float]:
        found.extend(iter(lambda: next(arriving), None))
        return [record["decibels"] for record in found if record.get("event") == "Level"]

    wait("the levels of eight seconds", lambda: 16 <= len(levels()))
    for at, want in [(1, decibels(0.5)), (7, -100), (14, decibels(0.02))]:
        assert abs(levels()[at] - want) < 0.5, (want, levels())
    events = [f"{it['event']} {it['class']}" if "event" in it else it["message"] for it in found if it.get("event") != "Level"]
    assert events == ["Appeared loud", "Ended loud", "Appeared silence", "mute: silence", "Ended silence"], found


for stream in ("aac", "pcm-mulaw"):
    check(sys.argv[1], stream)
