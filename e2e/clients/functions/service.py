"""Functions as a plain HTTP service, and the clients of their tests."""

import base64
import json
import threading
from collections import defaultdict
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import boto3

from e2e.clients.streams.consumers import kinesis, wait

Json = dict[str, Any]
lambdas = boto3.client("lambda")


class Functions(ThreadingHTTPServer):
    """Serves the function NAME at /NAME. Without a handler, it returns null."""

    def __init__(self, ip: str, port: int) -> None:
        super().__init__((ip, port), Invocation)
        self.handlers: dict[str, Callable[[Json], object]] = defaultdict(lambda: lambda _: None)
        self.events: dict[str, list[Json]] = defaultdict(list)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def received(self, name: str) -> list[str]:
        return [text for event in self.events[name] for text in texts(event)]

    def expect(self, name: str, wanted: list[str]) -> None:
        wait(180, f"{wanted} in {name}", lambda: len(wanted) <= len(self.received(name)), lambda: self.received(name))
        assert self.received(name) == wanted, self.received(name)


class Invocation(BaseHTTPRequestHandler):
    server: Functions

    def do_POST(self) -> None:
        name, event = self.path[1:], json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.events[name].append(event)
        body = json.dumps(self.server.handlers[name](event)).encode()
        self.send_response_only(200)
        self.end_headers()
        self.wfile.write(body)


def texts(event: Json) -> list[str]:
    return [base64.b64decode(record["kinesis"]["data"]).decode() for record in event["Records"]]


def read_all(stream: str) -> list[Json]:
    """Reads the first shard of a small stream."""
    start = kinesis.get_shard_iterator(
        StreamName=stream, ShardId="shardId-000000000000", ShardIteratorType="TRIM_HORIZON"
    )
    return kinesis.get_records(ShardIterator=start["ShardIterator"])["Records"]
