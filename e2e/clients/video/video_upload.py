"""Sends a PutMedia request in the way of one of AWS's clients, and checks the acknowledgements.

Credentials and the region are those of the environment.
"""

import argparse
import contextlib
import http.client
import json
import re
import select
import urllib.parse
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import botocore.session
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.client import BaseClient

from e2e.clients.video.video_client import WAIT_SECONDS_MAX, client
from e2e.clients.video.video_samples import Upload

CHUNK_BYTES = 1000
HASH_HEADER = "x-amz-content-sha256"
ACKS_REQUIRED = {"x-amzn-fragment-acknowledgment-required": "1"}
CHUNKED = {"transfer-encoding": "chunked"}


@dataclass(frozen=True)
class Producer:
    signed_headers: dict[str, str]
    unsigned_headers: dict[str, str] = field(default_factory=dict)
    is_chunked: bool = True
    has_absolute_url: bool = False
    has_iso_timestamp: bool = False


PRODUCERS = {
    "plain": Producer({HASH_HEADER: "UNSIGNED-PAYLOAD", **ACKS_REQUIRED}),
    "c-sdk": Producer(
        {"connection": "keep-alive", "user-agent": "AWS-PRODUCER-SDK-KVS/1.5.3 GCC/12.2.0", **CHUNKED, **ACKS_REQUIRED},
        {"accept": "*/*", "content-type": "application/json", "expect": "100-continue"},
    ),
    "java-v1": Producer(
        {HASH_HEADER: "STREAMING-AWS4-HMAC-SHA256-PAYLOAD", "user-agent": "aws-sdk-java/1.12.780", **CHUNKED},
        has_absolute_url=True,
        has_iso_timestamp=True,
    ),
    "browser": Producer({"accept": "*/*"}, is_chunked=False),
}


class AllHeadersSigner(SigV4Auth):
    """Also signs the headers that botocore leaves out."""

    def headers_to_sign(self, request: AWSRequest) -> http.client.HTTPMessage:
        headers = super().headers_to_sign(request)
        for name, value in request.headers.items():
            if name not in headers:
                headers[name] = value
        return headers


def request_headers(url: str, stream: str, upload: Upload, producer: Producer) -> dict[str, str]:
    now = datetime.now(UTC)
    iso = now.isoformat(timespec="milliseconds").replace("+00:00", "Z")
    headers = {
        "x-amzn-stream-name": stream,
        "x-amzn-fragment-timecode-type": upload.timecode_type,
        "x-amzn-producer-start-timestamp": iso if producer.has_iso_timestamp else f"{now.timestamp():.3f}",
    }
    # Without HASH_HEADER, the signature has the hash of an empty body.
    request, session = AWSRequest("POST", url, headers | producer.signed_headers), botocore.session.Session()
    AllHeadersSigner(session.get_credentials(), "kinesisvideo", session.get_config_variable("region")).add_auth(request)
    return dict(request.headers) | producer.unsigned_headers


def send(endpoint: str, stream: str, upload: Upload, producer: Producer = PRODUCERS["plain"]) -> None:
    url, body = f"{endpoint}/putMedia", upload.body
    headers = request_headers(url, stream, upload, producer)
    if upload.is_chunked and producer.is_chunked:
        chunks = [body[at : at + CHUNK_BYTES] for at in range(0, len(body), CHUNK_BYTES)]
        pieces = [b"%x\r\n%b\r\n" % (len(chunk), chunk) for chunk in [*chunks, b""]]
        headers |= CHUNKED
    else:
        pieces = [body]
        headers["content-length"] = str(len(body))
    connection = http.client.HTTPConnection(urllib.parse.urlsplit(url).netloc, timeout=WAIT_SECONDS_MAX)
    connection.request("POST", url if producer.has_absolute_url else "/putMedia", headers=headers)
    if "expect" in headers:
        # Like curl, which goes on after a second.
        select.select([connection.sock], [], [], 1)
    # After an error, the server may close the connection.
    with contextlib.suppress(ConnectionError):
        for piece in pieces:
            connection.send(piece)
    response = connection.getresponse()
    assert response.status == 200, f"{response.status} {response.getheader('x-amzn-errortype')}"
    acks = []
    for line in filter(bytes.strip, response):
        acks.append(json.loads(line))
        if acks[-1]["EventType"] == "ERROR":
            break
    check_acks(acks, upload)


def check_acks(acks: list[dict[str, Any]], upload: Upload) -> None:
    events: dict[int, list[str]] = {fragment.timecode: [] for fragment in upload.stored_fragments()}
    others: list[str] = []
    for ack in acks:
        seen, event = events.get(ack.get("FragmentTimecode"), others), str(ack.get("ErrorId", ack["EventType"]))
        is_keep_alive = event == "IDLE" or (event == "BUFFERING" and event in seen)
        if not is_keep_alive:
            seen.append(event)
    assert all(seen == ["BUFFERING", "RECEIVED", "PERSISTED"] for seen in events.values()), acks
    assert re.fullmatch(upload.other_acks, " ".join(others)), acks


def create_stream(control: BaseClient, stream: str) -> str:
    """Returns the endpoint for PutMedia."""
    control.create_stream(StreamName=stream, MediaType="video/h264", DataRetentionInHours=2)
    return control.get_data_endpoint(StreamName=stream, APIName="PUT_MEDIA")["DataEndpoint"]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("endpoint")
    parser.add_argument("stream")
    parser.add_argument("file", type=Path)
    parser.add_argument("--like", choices=PRODUCERS, default="plain")
    parser.add_argument("--create", action="store_true", help="create the stream first")
    options = parser.parse_args()
    if options.create:
        options.endpoint = create_stream(client("kinesisvideo", options.endpoint), options.stream)
    send(options.endpoint, options.stream, Upload(options.file.read_bytes()), PRODUCERS[options.like])


if __name__ == "__main__":
    main()
