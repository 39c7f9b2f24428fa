"""Sends footage of pedestrians, and checks what a model finds in it, and that the alert arrives.

    video_people.py FOOTAGE WEBHOOK_PORT

The streams `detections` and `alerts` and the video stream `gate` exist. The webhook is this program.
"""

import os
import subprocess
import sys
import time
from typing import Any

from e2e.clients.video.video_analysis import put_media, records, webhook
from e2e.clients.video.video_cases import Server


def main() -> None:
    endpoint, (footage, port) = os.environ["AWS_ENDPOINT_URL_KINESIS"], sys.argv[-2:]
    posted = webhook(int(port))
    encode = ["ffmpeg", "-v", "error", "-i", footage, "-t", "4", "-c:v", "libx264", "-preset", "veryfast", "-g", "20"]
    encode += ["-cluster_time_limit", "10000", "-cluster_size_limit", "40M", "-f", "matroska", "-"]
    put_media(endpoint, subprocess.run(encode, capture_output=True, check=True).stdout, time.time())

    kinesis = Server(endpoint).client("kinesis")
    detections, alerts = records(kinesis, "detections"), records(kinesis, "alerts")
    events: list[dict[str, Any]] = []
    alert, deadline = None, time.time() + 240
    while not (alert and posted and events):
        assert time.time() < deadline, f"something is missing: {events} {alert} {posted}"
        time.sleep(0.2)
        alert = alert or next(alerts)
        events += iter(lambda: next(detections), None)
    print(alert, *events, sep="\n")
    assert alert in posted and alert["alert"] == "walkers", (alert, posted)
    assert len(alert["objects"]) >= 2 and {event["class"] for event in events} == {"person"}, (alert, events)
    for person in alert["objects"]:
        # People stand upright, and are far from this camera.
        box = person["box"]
        assert box["widthPercent"] < box["heightPercent"] < 25, person


if __name__ == "__main__":
    main()
