"""Reads the video stream `gate` of a cluster, and compares it with the file that was sent.

    video_on_kubernetes.py ENDPOINT FILE
"""

import sys
import time
import urllib.request
from pathlib import Path
from typing import Any

import boto3
from botocore.exceptions import ClientError

from e2e.clients.video.matroska import fragments_of
from e2e.clients.video.video_cases import frames_of

STREAM = "gate"
WAIT_MAX = 120


def until_served(call: Any) -> Any:
    """Repeats a call while the pod that stores the media starts again."""
    deadline = time.monotonic() + WAIT_MAX
    while True:
        try:
            return call()
        except ClientError as error:
            if deadline < time.monotonic() or error.response["ResponseMetadata"]["HTTPStatusCode"] < 500:
                raise
            time.sleep(0.5)


def first_fragment_from_now(endpoint: str, numbers: list[str]) -> str:
    media = boto3.client("kinesis-video-media", endpoint_url=endpoint)
    with media.get_media(StreamName=STREAM, StartSelector={"StartSelectorType": "NOW"})["Payload"] as payload:
        received = b""
        while not (found := [number for number in numbers if number.encode() in received]):
            chunk = payload.read(64)
            assert chunk, "the response ended without a fragment"
            received += chunk
    return found[0]


def main(endpoint: str, file: str) -> None:
    archive = boto3.client("kinesis-video-archived-media", endpoint_url=endpoint)
    listed = until_served(lambda: archive.list_fragments(StreamName=STREAM))["Fragments"]
    sent = Path(file).read_bytes()
    assert len(listed) == len(list(fragments_of(sent))), listed
    numbers = [fragment["FragmentNumber"] for fragment in listed]
    # Each call has its own connection, so one is likely to reach a gateway that has never seen this stream's end.
    for _ in range(8):
        assert first_fragment_from_now(endpoint, numbers) == max(numbers, key=int)
    media = archive.get_media_for_fragment_list(StreamName=STREAM, Fragments=numbers)["Payload"].read()
    assert frames_of(media) == frames_of(sent)

    now = time.time()
    selector = {
        "FragmentSelectorType": "SERVER_TIMESTAMP",
        "TimestampRange": {"StartTimestamp": now - 3600, "EndTimestamp": now + 5},
    }
    session = archive.get_hls_streaming_session_url(
        StreamName=STREAM, PlaybackMode="ON_DEMAND", HLSFragmentSelector=selector
    )
    # The URL has the name of the Service, which only pods know. Each gateway accepts the token.
    path = session["HLSStreamingSessionURL"].split("/hls/")[1]
    for _ in range(4):
        with urllib.request.urlopen(f"{endpoint}/hls/{path}", timeout=20) as response:
            assert response.read().startswith(b"#EXTM3U")


main(*sys.argv[1:])
