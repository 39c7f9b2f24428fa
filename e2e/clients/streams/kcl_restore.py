"""The steps of a KCL application before and after a restore of the stream `orders`.

kcl_restore.py put STEP                    puts a record for each key
kcl_restore.py consume STEPS WORKER...     each worker must get exactly the records of these steps, such as 0,1

A worker is a version of the KCL with its defaults, or `fast` for KCL 3 with short intervals. Its table has its name.
`consume` prints a time in milliseconds. Since then, the tables have changed, but not their checkpoints.
"""

import os
import pathlib
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from e2e.clients.streams.consumers import Consumer, cleanup, kinesis, wait
from e2e.clients.tables.lag import SHARD, dynamodb, rows

SDK = pathlib.Path(__file__).parents[1] / "sdk"
STREAM, KEYS = "orders", 20


def put(step: str) -> None:
    records = [{"PartitionKey": str(key), "Data": f"{key} {step}"} for key in range(KEYS)]
    assert kinesis.put_records(StreamName=STREAM, Records=records)["FailedRecordCount"] == 0


def consume(name: str, steps: list[str]) -> None:
    """Runs a worker until it has a checkpoint after the records of these steps."""
    if name == "fast":
        worker = Consumer(name, SDK / "kcl", "Worker", STREAM, name, "worker", "polling")
    else:
        worker = Consumer(name, SDK / name, "DefaultWorker", STREAM, name)

    def received() -> list[list[str]]:
        return [line[-2:] for line in worker.lines if line[0] == "record"]

    records = [[str(key), step] for step in steps for key in range(KEYS)]
    wait(400, f"the records in {name}", lambda: records[-1] in received(), worker.log.read_text)
    wait(60, f"{name} at the end", lambda: all(row.endswith(" 0 -") for row in rows(name)), lambda: rows(name))
    worker.process.kill()
    worker.process.wait()
    assert received() == records, (name, worker.lines)
    # The lock of a killed leader would take minutes to expire.
    dynamodb.delete_item(TableName=name, Key={"leaseKey": {"S": "Leader"}})


def consume_all(steps: list[str], workers: list[str]) -> None:
    # Without these variables, KCL 3 would look for the metadata service of EC2.
    os.environ.update(ECS_CONTAINER_METADATA_URI="unused", AWS_EC2_METADATA_DISABLED="true")
    with ThreadPoolExecutor() as threads:
        list(threads.map(lambda name: consume(name, steps), workers))
    print(time.time_ns() // 1_000_000)
    for name in workers:
        renewal = {"leaseCounter": {"Action": "ADD", "Value": {"N": "1"}}}
        dynamodb.update_item(TableName=name, Key={"leaseKey": {"S": SHARD}}, AttributeUpdates=renewal)


with cleanup():
    if sys.argv[1] == "put":
        put(sys.argv[2])
    else:
        consume_all(sys.argv[2].split(","), sys.argv[3:])
