"""Creates Apache Iceberg tables with pyiceberg, writes to them through a delivery stream, and reads them with Iceberg's
own Java library, because pyiceberg does not read tables with equality deletes."""

import functools
import json
import os
import shlex
import subprocess
import tempfile
import time
from typing import IO

import boto3
import botocore.exceptions
from botocore.config import Config
from pyiceberg.catalog import load_catalog
from pyiceberg.partitioning import PartitionField, PartitionSpec
from pyiceberg.schema import Schema
from pyiceberg.transforms import parse_transform
from pyiceberg.types import NestedField

from e2e.clients.lib.progress import Progress

# The number of records in a call.
CALL = 500
# The maximum seconds without a change of a table that differs from the expected one.
CHANGED_MAX = 300


def catalog(endpoint):
    return load_catalog("rest", type="rest", uri=endpoint, **{
        "s3.endpoint": os.environ["AWS_ENDPOINT_URL_S3"], "s3.access-key-id": "leatkey",
        "s3.secret-access-key": "leatsecret", "s3.region": "us-east-1"})


def create(endpoint, name, columns, partitions=()):
    """Creates a table. `columns` maps names to types; partitions are like `carrier` and `bucket[4]:tailnum`."""
    names = list(columns)
    fields = [NestedField(at, column, type_, required=False) for at, (column, type_) in enumerate(columns.items(), 1)]
    parts = []
    for at, partition in enumerate(partitions, 1000):
        transform, _, column = partition.rpartition(":")
        parts.append(PartitionField(names.index(column) + 1, at, parse_transform(transform or "identity"),
                                    f"part_{at}"))
    tables = catalog(endpoint)
    tables.create_namespace_if_not_exists(name.split(".")[0])
    tables.create_table(name, Schema(*fields), partition_spec=PartitionSpec(*parts))


@functools.cache
def start_reader(endpoint: str) -> tuple[subprocess.Popen[str], IO[str]]:
    """Starts Iceberg's own reader once, because that takes seconds, and returns it with its log. It ends with this script."""
    command = [*shlex.split(os.environ["ICEBERG_READER"]), endpoint, os.environ["AWS_ENDPOINT_URL_S3"]]
    log = tempfile.TemporaryFile("w+")
    return subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, encoding="utf-8"), log


def read(endpoint, name):
    """The rows from Iceberg's own reader, without null values."""
    reader, log = start_reader(endpoint)
    print(name, file=reader.stdin, flush=True)
    rows = []
    for line in reader.stdout:
        if line == "\n":
            return rows
        rows.append(json.loads(line))
    log.seek(0)
    raise AssertionError(f"the reader has ended: {log.read()}")


def put(stream, records):
    """Puts the records with one call after the other, which keeps their order. A call is repeated as a whole until all
    its records are accepted. Returns the number of repeated calls."""
    client = boto3.client("firehose", config=Config(retries={"total_max_attempts": 1}))
    repeated = 0
    # Tests wait for this line before they inject faults.
    print("putting", flush=True)
    for start in range(0, len(records), CALL):
        batch = [{"Data": json.dumps(record).encode()} for record in records[start:start + CALL]]
        while True:
            try:
                if client.put_record_batch(DeliveryStreamName=stream, Records=batch)["FailedPutCount"] == 0:
                    break
            except (botocore.exceptions.BotoCoreError, botocore.exceptions.ClientError):
                pass
            repeated += 1
            time.sleep(0.05)
        time.sleep(float(os.environ.get("SECONDS_BETWEEN_PUTS", 0)))
    return repeated


def compare(endpoint, name, wanted, key):
    """Waits until the table has the expected rows by their keys, and checks them again after SECONDS_TO_SETTLE, because
    repeated rows may arrive late."""
    progress = Progress(CHANGED_MAX)
    while True:
        rows = read(endpoint, name)
        if {row[key]: row for row in rows} == wanted or progress.is_stuck(rows):
            break
        time.sleep(2)
    time.sleep(float(os.environ.get("SECONDS_TO_SETTLE", 2)))
    rows = read(endpoint, name)
    found = {row[key]: row for row in rows}
    missing, more = wanted.keys() - found.keys(), found.keys() - wanted.keys()
    different = [number for number in wanted.keys() & found.keys() if wanted[number] != found[number]]
    print(f"{name}: {len(rows):,} of {len(wanted):,} rows; missing {len(missing):,}, "
          f"repeated {len(rows) - len(found):,}, not deleted {len(more):,}, different {len(different):,}", flush=True)
    for number in different[:1]:
        print(f"for example: {found[number]}, expected {wanted[number]}")
    assert len(rows) == len(found) and not missing and not more and not different, "the table has unexpected rows"
