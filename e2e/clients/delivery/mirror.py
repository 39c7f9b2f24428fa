"""Writes to the stream `source` while it is split and merged, and checks the copies in the stream `target`.

    mirror.py SOURCE_ENDPOINT [PROXY_PORT]

The proxy is for the mirror. It throttles reads at random, and counts them to check the limit of AWS.
"""

import collections
import hashlib
import http.client
import http.server
import json
import os
import random
import sys
import threading
import time
from typing import Any
from urllib.parse import urlparse

import boto3
from botocore.client import BaseClient

from e2e.clients.lib.progress import Progress

KEYS = [f"key-{number}" for number in range(40)]
RESHARDS = 6
SOURCE_ENDPOINT = sys.argv[1]
source = boto3.client("kinesis", endpoint_url=SOURCE_ENDPOINT)
target = boto3.client("kinesis")


class Throttler(http.server.BaseHTTPRequestHandler):
    shard_of_iterator: dict[str, str] = {}
    reads: dict[str, list[float]] = collections.defaultdict(list)
    throttled = 0

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["content-length"]))
        request = json.loads(body)
        shard = request.get("ShardId") or self.shard_of_iterator.get(request.get("ShardIterator"))
        if "ShardIterator" in request:
            self.reads[shard].append(time.monotonic())
        if shard and random.random() < 0.1:
            Throttler.throttled += 1
            error = random.choice(["ProvisionedThroughputExceededException"] * 4 + ["ExpiredIteratorException"])
            status, response = 400, json.dumps({"__type": error, "message": "injected"}).encode()
        else:
            connection = http.client.HTTPConnection(urlparse(SOURCE_ENDPOINT).netloc)
            connection.request("POST", "/", body, dict(self.headers))
            reply = connection.getresponse()
            status, response = reply.status, reply.read()
            members = json.loads(response)
            # The end of a shard has no iterator, and neither has a request to list the shards.
            if iterator := members.get("ShardIterator") or members.get("NextShardIterator"):
                self.shard_of_iterator[iterator] = shard
        self.send_response(status)
        self.send_header("content-length", str(len(response)))
        self.end_headers()
        self.wfile.write(response)

    def log_message(self, *_: object) -> None:
        pass


class Proxy(http.server.ThreadingHTTPServer):
    request_queue_size = 64

    def handle_error(self, *_: object) -> None:
        """A killed mirror closes its connections."""


def aggregate(key: str, records: list[bytes]) -> bytes:
    """A record of the Kinesis Producer Library. All parts are shorter than 128 bytes."""

    def field(number: int, content: bytes) -> bytes:
        return bytes([number << 3 | 2, len(content)]) + content

    message = field(1, key.encode()) + b"".join(field(3, b"\x08\x00" + field(3, data)) for data in records)
    return b"\xf3\x89\x9a\xc2" + message + hashlib.md5(message).digest()


def shards(client: BaseClient, stream: str) -> list[dict[str, Any]]:
    return sorted(client.list_shards(StreamName=stream)["Shards"], key=lambda shard: shard["ShardId"])


def wait_until_active() -> None:
    source.get_waiter("stream_exists").wait(StreamName="source", WaiterConfig={"Delay": 0.1, "MaxAttempts": 3000})


def reshard(splits: bool) -> None:
    wait_until_active()
    are_open = [it for it in shards(source, "source") if "EndingSequenceNumber" not in it["SequenceNumberRange"]]
    are_open.sort(key=lambda shard: int(shard["HashKeyRange"]["StartingHashKey"]))
    at = random.randrange(len(are_open) - 1)
    shard, neighbour = are_open[at]["ShardId"], are_open[at + 1]["ShardId"]
    if splits:
        middle = sum(map(int, are_open[at]["HashKeyRange"].values())) // 2
        source.split_shard(StreamName="source", ShardToSplit=shard, NewStartingHashKey=str(middle))
    else:
        source.merge_shards(StreamName="source", ShardToMerge=shard, AdjacentShardToMerge=neighbour)


def has_faults() -> bool:
    """On a busy machine, the restarts of the target take longer than planned."""
    return "PUT_UNTIL_FILE" in os.environ and not os.path.exists(os.environ["PUT_UNTIL_FILE"])


def put(seconds: float) -> int:
    """Returns the number of records of each key. They are numbered from 0."""
    count, reshards, start = 0, 0, time.monotonic()
    while (elapsed := time.monotonic() - start) < seconds or reshards < RESHARDS or has_faults():
        if reshards < RESHARDS and (reshards + 1) * seconds / (RESHARDS + 1) < elapsed:
            reshard(splits=reshards % 3 != 2)
            reshards += 1
        is_aggregated = count % 10 == 0
        numbers = [str(number).encode() for number in range(count, count + (3 if is_aggregated else 1))]
        records = [
            # As the KPL writes them.
            {
                "PartitionKey": "a",
                "ExplicitHashKey": str(int(hashlib.md5(key.encode()).hexdigest(), 16)),
                "Data": aggregate(key, numbers),
            }
            if is_aggregated
            else {"PartitionKey": key, "Data": numbers[0]}
            for key in KEYS
        ]
        while records:
            results = source.put_records(StreamName="source", Records=records)["Records"]
            records = [record for record, result in zip(records, results, strict=True) if "ErrorCode" in result]
        count += len(numbers)
        time.sleep(0.05)
    return count


def read_target() -> dict[str, list[int]]:
    """Parents have lower ids than their children."""
    copies: dict[str, list[int]] = collections.defaultdict(list)
    for shard in shards(target, "target"):
        position = {"StreamName": "target", "ShardId": shard["ShardId"], "ShardIteratorType": "TRIM_HORIZON"}
        iterator = target.get_shard_iterator(**position)["ShardIterator"]
        while iterator:
            reply = target.get_records(ShardIterator=iterator)
            for record in reply["Records"]:
                copies[record["PartitionKey"]].append(int(record["Data"]))
            iterator = reply["Records"] and reply.get("NextShardIterator")
    return copies


def main() -> None:
    random.seed(os.environ.get("LEAT_TEST_SEED"))
    if len(sys.argv) > 2:
        proxy = Proxy(("127.0.0.1", int(sys.argv[2])), Throttler)
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
    source.create_stream(StreamName="source", ShardCount=2)
    wait_until_active()
    print("putting", flush=True)
    count = put(float(os.environ["PUT_SECONDS"]))
    progress = Progress(120)
    while True:
        copies = read_target()
        found = sum(len(set(numbers)) for numbers in copies.values())
        if found >= count * len(KEYS):
            break
        assert not progress.is_stuck(found), f"{found} of {count * len(KEYS)} records were copied"
        progress.pause()
    assert sorted(copies) == sorted(KEYS)
    for key, numbers in copies.items():
        assert numbers == list(range(count)), f"{key}: {numbers}"
    for shard, times in Throttler.reads.items():
        assert all(later - time > 1 for time, later in zip(times, times[5:], strict=False)), f"{shard}: {times}"
    assert len(sys.argv) == 2 or Throttler.throttled
    print(f"{found} records in order, {Throttler.throttled} calls throttled")


main()
