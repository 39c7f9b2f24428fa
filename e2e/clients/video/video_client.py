"""A producer and a player for the video tests. Credentials and the region are those of the environment."""

import http.client
import subprocess
import time
import urllib.parse
import urllib.request
from collections.abc import Callable, Iterable
from typing import Any

import boto3
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.config import Config

WAIT_SECONDS_MAX = 120
MATROSKA = ["-cluster_time_limit", "10000", "-cluster_size_limit", "40M", "-f", "matroska", "-"]


def client(name: str, endpoint: str) -> Any:
    return boto3.client(name, endpoint_url=endpoint, config=Config(retries={"max_attempts": 0}))


def ffmpeg(*arguments: str, data: bytes | None = None) -> bytes:
    return subprocess.run(["ffmpeg", "-v", "error", *arguments], input=data, stdout=subprocess.PIPE, check=True, timeout=100).stdout


def wait(what: str, find: Callable[[], Any]) -> Any:
    deadline = time.monotonic() + WAIT_SECONDS_MAX
    while not (found := find()):
        assert time.monotonic() < deadline, f"waiting for {what}"
        time.sleep(0.2)
    return found


def put_media(endpoint: str, stream: str, pieces: Iterable[bytes], start: float) -> int:
    """Sends each piece as soon as it is there. Returns the number of persisted fragments."""
    headers = {"x-amzn-stream-name": stream, "x-amzn-fragment-timecode-type": "RELATIVE", "x-amzn-producer-start-timestamp": str(start)}
    request, session = AWSRequest("POST", f"{endpoint}/putMedia", headers), boto3.Session()
    SigV4Auth(session.get_credentials(), "kinesisvideo", session.region_name).add_auth(request)
    connection = http.client.HTTPConnection(urllib.parse.urlsplit(endpoint).netloc, timeout=WAIT_SECONDS_MAX)
    connection.request("POST", "/putMedia", pieces, dict(request.headers))
    response = connection.getresponse()
    acks = response.read()
    assert response.status == 200 and b"ERROR" not in acks, acks
    return acks.count(b"PERSISTED")


def hls_url(endpoint: str, stream: str, **request: Any) -> str:
    """On Kubernetes, the URL of a session has the name of the Service, which only pods know. This one has the endpoint."""
    session = client("kinesis-video-archived-media", endpoint).get_hls_streaming_session_url(StreamName=stream, **request)
    return f"{endpoint}/hls/{session['HLSStreamingSessionURL'].split('/hls/')[1]}"


def get(session: str, page: str) -> bytes:
    with urllib.request.urlopen(urllib.parse.urljoin(session, page), timeout=60) as response:
        return bytes(response.read())
