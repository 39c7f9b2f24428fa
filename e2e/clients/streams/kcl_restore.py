"""Each version of the KCL continues in a restored stream, although its checkpoint is beyond the restored records."""

import os
import pathlib
import subprocess
from concurrent.futures import ThreadPoolExecutor

from e2e.clients.streams.consumers import Consumer, cleanup, kinesis, wait
from e2e.clients.tables.lag import ENDPOINT, dynamodb, leat, rows

SDK = pathlib.Path(__file__).parents[1] / "sdk"
STREAM, KEYS = "orders", 20
VERSIONS = ["kcl-1", "kcl-2", "kcl"]


def apply(upload_seconds: int, more: str = "") -> pathlib.Path:
    """Returns the directory that serves as the bucket."""
    tier = f"{{directory: {{path: tier}}, uploadIntervalSeconds: {upload_seconds}, deletionPolicy: Retain}}"
    spec = f"{{shardCount: 1, tieredStorage: {tier}, {more}}}"
    manifest = f"{{apiVersion: leat.dev/v1alpha1, kind: Stream, metadata: {{name: {STREAM}}}, spec: {spec}}}"
    command = [os.environ["LEAT_PROGRAM"], "apply", "-f", "-", "--endpoint", ENDPOINT]
    output = subprocess.check_output(command, input=manifest, text=True, stderr=subprocess.STDOUT)
    return pathlib.Path(output.split("directory.path is ")[1].splitlines()[0])


def put(step: int) -> None:
    records = [{"PartitionKey": str(key), "Data": f"{key} {step}"} for key in range(KEYS)]
    assert kinesis.put_records(StreamName=STREAM, Records=records)["FailedRecordCount"] == 0


def consume(name: str, steps: list[int]) -> None:
    """Runs a worker until it has a checkpoint after the records of these steps."""
    worker = Consumer(name, SDK / name, "DefaultWorker", STREAM, name)
    records = [["record", str(key), str(step)] for step in steps for key in range(KEYS)]
    wait(400, f"the records in {name}", lambda: records[-1] in worker.lines, worker.log.read_text)
    wait(60, f"{name} at the end", lambda: all(row.endswith(" 0 -") for row in rows(name)), lambda: rows(name))
    worker.process.kill()
    worker.process.wait()
    assert [line for line in worker.lines if line[0] == "record"] == records, (name, worker.lines)
    # The lock of a killed leader would take minutes to expire.
    dynamodb.delete_item(TableName=name, Key={"leaseKey": {"S": "Leader"}})


def consume_all(steps: list[int]) -> None:
    with ThreadPoolExecutor() as threads:
        list(threads.map(lambda name: consume(name, steps), VERSIONS))


def main() -> None:
    # Without these variables, KCL 3 would look for the metadata service of EC2.
    os.environ.update(ECS_CONTAINER_METADATA_URI="unused", AWS_EC2_METADATA_DISABLED="true")
    bucket = apply(5)
    put(0)
    wait(60, "the root of the shard", lambda: any(bucket.glob(f"*/*/root/{KEYS:020}-*")))
    apply(3600)
    put(1)
    consume_all([0, 1])
    leat("delete", "stream", STREAM, "--yes")
    wait(60, "the deletion", lambda: STREAM not in kinesis.list_streams()["StreamNames"])
    apply(3600, f"restoreFrom: {STREAM}")
    put(2)
    consume_all([2])


with cleanup():
    main()
