"""Writes records that do not compress while servers fail, and checks that each is read back once.

Usage: tiered_records.py put STREAM FILE MIB
       tiered_records.py check STREAM FILE

`put` appends the acknowledged records to FILE. It never sends a record twice, so no record may be stored twice.
"""

import random
import sys
import time
import uuid
from collections.abc import Callable, Iterator
from pathlib import Path

import boto3
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ClientError

RECORD_BYTES = 100_000
RECORDS_IN_REQUEST = 5
OUTAGE_SECONDS_MAX = 120

kinesis = boto3.client("kinesis", config=Config(retries={"total_max_attempts": 1}))


def data_of(key: str) -> bytes:
    return random.Random(key).randbytes(RECORD_BYTES)


def retried[Result](call: Callable[[], Result]) -> Result:
    deadline = time.monotonic() + OUTAGE_SECONDS_MAX
    while True:
        try:
            return call()
        except BotoCoreError, ClientError, BlockingIOError:
            if deadline < time.monotonic():
                raise
            time.sleep(0.1)


def put_some(stream: str) -> list[str]:
    """Returns a line for each acknowledged record."""
    keys = [uuid.uuid4().hex for _ in range(RECORDS_IN_REQUEST)]
    records = [{"PartitionKey": key, "Data": data_of(key)} for key in keys]
    results = kinesis.put_records(StreamName=stream, Records=records)["Records"]
    stored = [(key, result) for key, result in zip(keys, results, strict=True) if "SequenceNumber" in result]
    if not stored:
        raise BlockingIOError(results[0]["ErrorMessage"])
    return [f"{key} {result['ShardId']} {result['SequenceNumber']}\n" for key, result in stored]


def put(stream: str, file: Path, mib: int) -> None:
    left = (mib << 20) // RECORD_BYTES + 1
    with file.open("a", buffering=1) as acknowledged:
        while left > 0:
            lines = retried(lambda: put_some(stream))
            acknowledged.writelines(lines)
            left -= len(lines)


def read_shard(stream: str, shard: str) -> Iterator[str]:
    def start() -> str:
        reply = kinesis.get_shard_iterator(StreamName=stream, ShardId=shard, ShardIteratorType="TRIM_HORIZON")
        return str(reply["ShardIterator"])

    iterator = retried(start)
    while reply := retried(lambda at=iterator: kinesis.get_records(ShardIterator=at)):
        for record in reply["Records"]:
            key = record["PartitionKey"]
            assert record["Data"] in (data_of(key), b"probe:0"), f"the record {key} has other data"
            if record["Data"] != b"probe:0":
                yield f"{key} {shard} {record['SequenceNumber']}"
        iterator = reply.get("NextShardIterator")
        if not iterator or not reply["Records"]:
            return


def check(stream: str, file: Path) -> None:
    shards = retried(lambda: kinesis.list_shards(StreamName=stream))["Shards"]
    read = [line for shard in shards for line in read_shard(stream, shard["ShardId"])]
    acknowledged = file.read_text().splitlines()
    assert len({line.split()[0] for line in read}) == len(read), "a record is read twice"
    missing = set(acknowledged) - set(read)
    assert not missing, f"{len(missing)} of {len(acknowledged)} records are missing, such as {min(missing)}"
    print(f"{len(acknowledged)} acknowledged records, {len(read)} read")


if sys.argv[1] == "put":
    put(sys.argv[2], Path(sys.argv[3]), int(sys.argv[4]))
else:
    check(sys.argv[2], Path(sys.argv[3]))
