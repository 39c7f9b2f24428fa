"""Moves each version of the KCL back across a split and a merge. Exactly the later records must come again."""

import datetime
import os
import pathlib
import time
from concurrent.futures import ThreadPoolExecutor

from e2e.clients.streams.consumers import Consumer, cleanup, kinesis, wait
from e2e.clients.tables.lag import dynamodb, leat, rows

SDK = pathlib.Path(__file__).parents[1] / "sdk"
STREAM, KEYS = "orders", 20
SHARDS = [f"shardId-{number:012}" for number in range(4)]
# At the end of a shard, the KCL cancels its subscription. The SDK logs that if the response ends at the same moment.
OWN_CANCELLATION = "SdkCancellationException: Subscriber cancelled before all events were published"


def put(step: int) -> None:
    records = [{"PartitionKey": str(key), "Data": f"{key} {step}"} for key in range(KEYS)]
    assert kinesis.put_records(StreamName=STREAM, Records=records)["FailedRecordCount"] == 0


def consume(name: str, steps: list[int]) -> None:
    """Runs a worker until Leat reports no lag. Each key must get the records of these steps, in order."""
    worker = Consumer(name, SDK / name, "DefaultWorker", STREAM, name)
    wait(240, f"a record in {name}", lambda: worker.lines, worker.log.read_text)
    wait(240, f"{name} at the end", lambda: rows(name) == [f"{STREAM} {SHARDS[3]} worker 0 -"], lambda: rows(name))
    assert "stop all workers" in leat("seek", name, "--to=oldest", "--yes", fails=True)
    worker.process.kill()
    worker.process.wait()
    for key in range(KEYS):
        assert [int(line[2]) for line in worker.lines if line[:2] == ["record", str(key)]] == steps, (
            name,
            worker.lines,
        )
    log = worker.log.read_text()
    assert all(line.endswith(OWN_CANCELLATION) for line in log.splitlines() if "Exception" in line), log


def check(name: str, before_step_2: str) -> None:
    consume(name, [0, 1, 2, 3])
    # In minutes, the KCL would delete the finished leases, and the lock of its killed leader would expire.
    for key in [*SHARDS[:3], "Leader"]:
        dynamodb.delete_item(TableName=name, Key={"leaseKey": {"S": key}})
    assert f"{STREAM} 0 {2 * KEYS}" in leat("seek", name, "--to", before_step_2, "--yes")
    consume(name, [2, 3])


def main() -> None:
    # Without these variables, KCL 3 would look for the metadata service of EC2.
    os.environ.update(ECS_CONTAINER_METADATA_URI="unused", AWS_EC2_METADATA_DISABLED="true")
    kinesis.create_stream(StreamName=STREAM, ShardCount=1)
    put(0)
    kinesis.split_shard(StreamName=STREAM, ShardToSplit=SHARDS[0], NewStartingHashKey=str(2**127))
    put(1)
    time.sleep(2)
    before_step_2 = datetime.datetime.now(datetime.UTC).isoformat()
    put(2)
    kinesis.merge_shards(StreamName=STREAM, ShardToMerge=SHARDS[1], AdjacentShardToMerge=SHARDS[2])
    put(3)
    with ThreadPoolExecutor() as threads:
        list(threads.map(lambda name: check(name, before_step_2), ["kcl-1", "kcl-2", "kcl"]))


with cleanup():
    main()
