"""Sends a scene with a moving object, and checks the detections, alerts, notifications and images.

    video_analysis.py WEBHOOK_PORT

The streams `detections` and `alerts`, the bucket `lake` and the video stream `gate` exist. The webhook is this program.
"""

import json
import os
import struct
import subprocess
import sys
import time
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from threading import Thread
from typing import Any

import boto3

from e2e.clients.video.matroska import number
from e2e.clients.video.video_cases import Server

CLUSTER = 0x1F43B675
SEGMENT = 0x18538067
KEYS = {"aws_access_key_id": "leatkey", "aws_secret_access_key": "leatsecret"}
# A light rectangle crosses a dark, noisy picture from the fourth to the tenth second.
SCENE = [
    *["-f", "lavfi", "-i", "color=c=0x405060:size=640x360:rate=10,noise=alls=6:allf=t"],
    *["-f", "lavfi", "-i", "color=c=0xd0b080:size=60x90:rate=10"],
    *["-filter_complex", "[0][1]overlay=x='if(lt(t,4),-100,(t-4)*100)':y=200"],
    *["-t", "12", "-c:v", "libx264", "-pix_fmt", "yuv420p", "-g", "20", "-bf", "2"],
    *["-cluster_time_limit", "10000", "-cluster_size_limit", "40M", "-f", "matroska", "-"],
]


def element(kind: str, content: bytes) -> bytes:
    return bytes.fromhex(kind) + (len(content) | 0x10000000).to_bytes(4, "big") + content


def tags(pairs: dict[str, str]) -> bytes:
    simple = [
        element("67C8", element("45A3", name.encode()) + element("4487", value.encode()))
        for name, value in pairs.items()
    ]
    return element("1254C367", element("7373", b"".join(simple)))


def with_tags(media: bytes, tag: bytes) -> bytes:
    """Adds tags to each fragment."""
    at, parts = 0, []
    while at < len(media):
        kind, kind_length = number(media, at, keep_marker=True)
        size, size_length = number(media, at + kind_length)
        end = at + kind_length + size_length + (0 if kind == SEGMENT else size)
        if kind == CLUSTER:
            parts.append(tag)
        parts.append(media[at:end])
        at = end
    return b"".join(parts)


def records(client: Any, stream: str) -> Iterator[dict[str, Any] | None]:
    """The records of a stream. `None` when there are no new ones."""
    iterator = client.get_shard_iterator(
        StreamName=stream, ShardId="shardId-000000000000", ShardIteratorType="TRIM_HORIZON"
    )["ShardIterator"]
    while True:
        answer = client.get_records(ShardIterator=iterator)
        iterator = answer["NextShardIterator"]
        for record in answer["Records"]:
            yield json.loads(record["Data"])
        yield None


def webhook(port: int) -> list[dict[str, Any]]:
    """Starts a server. Returns the list to which it adds what it receives."""
    posted: list[dict[str, Any]] = []

    class Webhook(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            posted.append(json.loads(self.rfile.read(int(self.headers["content-length"]))))
            self.send_response(204)
            self.end_headers()

        def log_message(self, *_: Any) -> None:
            pass

    Thread(target=HTTPServer(("127.0.0.1", port), Webhook).serve_forever, daemon=True).start()
    return posted


def put_media(endpoint: str, media: bytes, start: float, name: str = "gate") -> int:
    """Sends media to a video stream. Returns the number of fragments."""
    put = ["curl", "--silent", "--fail", "--data-binary", "@-", f"{endpoint}/putMedia"]
    put += ["--aws-sigv4", "aws:amz:us-east-1:kinesisvideo", "--user", "any:any"]
    for header, value in [
        ("stream-name", name),
        ("fragment-timecode-type", "RELATIVE"),
        ("producer-start-timestamp", str(start)),
    ]:
        put += ["--header", f"x-amzn-{header}: {value}"]
    acks = subprocess.run(put, input=media, capture_output=True, check=True, timeout=60).stdout
    fragments = acks.count(b"PERSISTED")
    assert fragments, acks
    return fragments


def change_images(endpoint: str, media: bytes, bucket: Any) -> None:
    """The API changes the settings of the resource, and keeps its server and key."""
    video = Server(endpoint).client("kinesisvideo")

    def described() -> Any:
        return video.describe_image_generation_configuration(StreamName="gate").get("ImageGenerationConfiguration")

    assert described()["DestinationConfig"]["Uri"] == "s3://lake/images/", described()
    wanted = {
        "Status": "ENABLED", "ImageSelectorType": "SERVER_TIMESTAMP", "SamplingInterval": 5000, "Format": "PNG",
        "HeightPixels": 90, "DestinationConfig": {"Uri": "s3://lake/small", "DestinationRegion": "us-east-1"},
    }
    video.update_image_generation_configuration(StreamName="gate", ImageGenerationConfiguration=wanted)
    assert described() == wanted, described()
    deadline = time.time() + 60
    while not (found := bucket.list_objects_v2(Bucket="lake", Prefix="small").get("Contents")):
        assert time.time() < deadline, "no image has the new settings"
        put_media(endpoint, media, time.time())
        time.sleep(2)
    header = bucket.get_object(Bucket="lake", Key=found[0]["Key"])["Body"].read(24)
    assert (header[1:4], struct.unpack(">II", header[16:])) == (b"PNG", (160, 90)), header
    video.update_image_generation_configuration(StreamName="gate")
    assert described() is None


def main() -> None:
    endpoint, posted = os.environ["AWS_ENDPOINT_URL_KINESIS"], webhook(int(sys.argv[-1]))
    scene = subprocess.run(["ffmpeg", "-v", "error", *SCENE], capture_output=True, check=True)
    names = ["AWS_KINESISVIDEO_IMAGE_GENERATION", "AWS_KINESISVIDEO_NOTIFICATION"]
    media = with_tags(scene.stdout, tags({**dict.fromkeys(names, ""), "door": "north"}))
    start = time.time()
    fragments = put_media(endpoint, media, start)

    kinesis = Server(endpoint).client("kinesis")
    bucket = boto3.client("s3", **KEYS)
    detections, alerts = records(kinesis, "detections"), records(kinesis, "alerts")
    events: list[dict[str, Any]] = []
    images: list[dict[str, Any]] = []
    alert, deadline = None, time.time() + 60

    def notified() -> int:
        return len({event["FragmentNumber"] for event in events if "NotificationType" in event})

    while not ("Ended" in str(events) and alert and len(images) == 4 and posted and fragments <= notified()):
        state = f"{events} {alert} {images} {posted}"
        assert time.time() < deadline, f"something is missing: {state}"
        time.sleep(0.2)
        events += iter(lambda: next(detections), None)
        alert = alert or next(alerts)
        images = bucket.list_objects_v2(Bucket="lake", Prefix="images/").get("Contents", [])

    found = [event for event in events if "event" in event]
    assert [event["event"] for event in found] == ["Appeared", "Crossed", "Ended"], found
    crossed = found[1]
    assert (crossed["line"], crossed["direction"]) == ("door", "Right"), crossed
    seconds = time.mktime(time.strptime(crossed["producerTime"][:19], "%Y-%m-%dT%H:%M:%S"))
    # The object's centre is at the line, which is in the middle, after 6.9 seconds.
    assert abs(seconds - time.timezone - start - 6.9) < 1.5, (crossed, start)
    assert (alert["alert"], alert["objects"][0]["class"]) == ("visitor", "motion"), alert
    assert alert in posted, posted
    tagged = [event for event in events if "NotificationType" in event]
    assert notified() == fragments, tagged
    assert tagged[0]["NotificationPayload"] == {"door": "north"}, tagged
    image = bucket.get_object(Bucket="lake", Key=images[0]["Key"])
    assert image["Metadata"]["door"] == "north", image
    assert image["Body"].read(2) == b"\xff\xd8"
    change_images(endpoint, media, bucket)


if __name__ == "__main__":
    main()
