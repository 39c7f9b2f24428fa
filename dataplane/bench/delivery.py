#!/usr/bin/env python3
"""Measures the cost of deliveries with target/release/leat and a real S3 server (SeaweedFS).

    cargo build --release -p dataplane && e2e/setup.sh && e2e/.venv/bin/python dataplane/bench/delivery.py

Its arguments are the parts to run, by default all:

- flights, tweets: JSON from a stream to Parquet in S3, with the default settings. Leat's processor time includes its
  start, the log and the upload. DuckDB is warm, and converts the same lines from file to file with one thread, the same
  columns and Snappy. The figures are medians of three rounds in turn, and the files of both must have the same rows.
- freshness: the time from the response of PutRecord until the object is listed, with a buffer of one second.
- partitions: memory while 500 partitions are being filled with generated records.

The variable LEAT names another build of the program.
"""

import json
import os
import pathlib
import random
import re
import shutil
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from functools import partial

import boto3
import datasets
import duckdb
import pyarrow.parquet
from botocore.client import BaseClient
from duckdb.sqltypes import DuckDBPyType
from servers.s3 import serving_s3

Columns = dict[str, DuckDBPyType]

ROOT = pathlib.Path(__file__).resolve().parents[2]
LEAT = os.environ.get("LEAT", ROOT / "target/release/leat")
DATA = ROOT / "target/delivery"
LEAT_FILES, DUCKDB_FILE = DATA / "leat-files", DATA / "duckdb.parquet"
KEYS = {"AWS_ACCESS_KEY_ID": "leatkey", "AWS_SECRET_ACCESS_KEY": "leatsecret", "AWS_REGION": "us-east-1",
        "AWS_DEFAULT_REGION": "us-east-1"}
RECORDS, BATCH = 1_000_000, 500
PUTS, PAUSE = 400, 0.05
PARTITIONS = 500
ROUNDS = 3
COLUMNS = {"id": "bigint", "customer": "string", "page": "string", "amount": "double", "quantity": "int", "at": "string",
           "agent": "string", "tags": "array<string>", "paid": "boolean"}
SOURCE = "\napiVersion: leat.dev/v1alpha1\nkind: Stream\nmetadata: {name: lines}\nspec: {shardCount: 1}\n"
STREAM = """
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {{name: {name}}}
spec:
  {spec}
  destination: {{s3: {{bucket: lake, prefix: '{prefix}', errorOutputPrefix: errors/}}}}
"""


class Leat:
    """A server process that runs until the end of a with block."""

    def __init__(self, s3, manifests):
        self.s3, self.file = s3, DATA / "resources.yaml"
        self.file.write_text("---".join(manifests))

    def __enter__(self):
        self.process = subprocess.Popen(
            [LEAT, "standalone", "--data-dir", DATA / "leat", "--listen", "127.0.0.1:0",
             "-f", self.file], stderr=subprocess.PIPE, text=True, env=os.environ | {"AWS_ENDPOINT_URL_S3": self.s3})
        for line in self.process.stderr:
            if found := re.search(r"serving .* on (http\S+) after", line):
                self.endpoint = found[1]
                break
        return self

    def __exit__(self, *_):
        self.process.terminate()
        self.process.wait()

    def processor_seconds(self):
        fields = pathlib.Path(f"/proc/{self.process.pid}/stat").read_text().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def resident_mib(self, which="VmRSS"):
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        return int(re.search(rf"{which}:\s+(\d+)", status)[1]) / 1024


def lines():
    chance = random.Random(1)
    for number in range(RECORDS):
        yield json.dumps({
            "id": number, "customer": f"c{chance.randrange(5_000)}", "page": f"/item/{chance.randrange(20_000)}",
            "amount": round(chance.random() * 100, 2), "quantity": chance.randrange(1, 9),
            "at": f"2026-11-27T0{number % 10}:00:00Z", "agent": chance.choice(("firefox", "chrome", "safari")) * 4,
            "tags": [f"t{chance.randrange(40)}" for _ in range(3)], "paid": chance.random() < 0.5}) + "\n"


def listed(client, prefix):
    pages = client.get_paginator("list_objects_v2").paginate(Bucket="lake", Prefix=prefix)
    return [entry for page in pages for entry in page.get("Contents", [])]


def fill_source(endpoint: str, records: list[bytes]) -> None:
    shutil.rmtree(DATA / "leat", ignore_errors=True)
    with Leat(endpoint, [SOURCE]) as leat:
        kinesis = boto3.client("kinesis", endpoint_url=leat.endpoint)
        for start in range(0, len(records), BATCH):
            batch = [{"Data": record, "PartitionKey": "k"} for record in records[start:start + BATCH]]
            assert kinesis.put_records(StreamName="lines", Records=batch)["FailedRecordCount"] == 0


def convert_with_leat(
    endpoint: str, client: BaseClient, columns: Columns, buffer_seconds: int, count: int, parquet: str = "{}"
) -> float:
    """Delivers the whole source with a new delivery stream, and returns the processor seconds."""
    name = f"parquet-{time.time_ns()}"
    schema = json.dumps([{"name": column, "type": datasets.hive_type(kind)} for column, kind in columns.items()])
    spec = f"""source: {{stream: {{name: lines, startingPosition: TRIM_HORIZON}}}}
  buffering: {{intervalSeconds: {buffer_seconds}}}
  formatConversion: {{output: {{parquet: {parquet}}}, schema: {{columns: {schema}}}}}"""
    shutil.rmtree(LEAT_FILES, ignore_errors=True)
    LEAT_FILES.mkdir()
    with Leat(endpoint, [SOURCE, STREAM.format(name=name, spec=spec, prefix=f"{name}/")]) as leat:
        # The processors of a small machine share a core, so downloads would slow the conversion down.
        time.sleep(buffer_seconds + 3)
        rows, seen = 0, set()
        while rows < count:
            time.sleep(1)
            assert not listed(client, "errors/"), "Leat rejected records"
            for key in {entry["Key"] for entry in listed(client, f"{name}/")} - seen:
                file = LEAT_FILES / f"{len(seen)}.parquet"
                client.download_file("lake", key, file)
                rows += pyarrow.parquet.read_metadata(file).num_rows
                seen.add(key)
        return leat.processor_seconds()


def convert_with_duckdb(file: pathlib.Path, columns: Columns) -> float:
    """Converts the file twice, and returns the processor seconds of the second time."""
    kinds = {name: str(kind) for name, kind in columns.items()}
    copy = f"""COPY (FROM read_json('{file}', format = 'newline_delimited', columns = {kinds}))
               TO '{DUCKDB_FILE}' (FORMAT parquet, COMPRESSION snappy)"""
    with duckdb.connect(config={"threads": 1}) as database:
        database.execute(copy)
        before = time.process_time()
        database.execute(copy)
        return time.process_time() - before


def delivered_megabytes() -> float:
    return sum(file.stat().st_size for file in LEAT_FILES.iterdir()) / 1e6


def check_rows() -> None:
    ours, theirs = (duckdb.sql(f"SELECT count(*), sum(hash(row)) FROM '{files}' row").fetchall()
                    for files in (LEAT_FILES / "*.parquet", DUCKDB_FILE))
    assert ours == theirs, "the files of Leat and DuckDB have different rows"


def convert(endpoint: str, client: BaseClient, data_set: Callable[[], list[bytes]]) -> None:
    records, file = data_set(), DATA / "lines.json"
    megabytes = file.write_bytes(b"".join(records)) / 1e6
    columns = datasets.columns_of(file)
    fill_source(endpoint, records)
    print(f"{data_set.__name__}: {len(records):,} records, {megabytes:.0f} MB of JSON")
    for buffer_seconds in (3, 15):
        rounds = []
        for _ in range(ROUNDS):
            theirs = convert_with_duckdb(file, columns)
            ours = convert_with_leat(endpoint, client, columns, buffer_seconds, len(records))
            rounds.append((megabytes / ours, megabytes / theirs, theirs / ours, delivered_megabytes()))
        check_rows()
        ours, theirs, ratio, size = map(statistics.median, zip(*rounds))
        print(f"  buffer of {buffer_seconds} s: Leat {ours:.0f} MB for each processor second, DuckDB {theirs:.0f}, "
              f"ratio {ratio:.2f}; files of {size:.1f} MB and {DUCKDB_FILE.stat().st_size / 1e6:.1f} MB", flush=True)
    convert_with_leat(endpoint, client, columns, 15, len(records), "{enableDictionaryCompression: false}")
    check_rows()
    print(f"  without dictionaries: files of {delivered_megabytes():.1f} MB", flush=True)


def freshness(endpoint, client):
    spec = "buffering: {sizeMiB: 5, intervalSeconds: 1}"
    with Leat(endpoint, [STREAM.format(name="fresh", spec=spec, prefix="fresh/")]) as leat:
        firehose = boto3.client("firehose", endpoint_url=leat.endpoint)
        time.sleep(1)
        put, arrived, seen = {}, {}, set()
        for number in range(PUTS):
            firehose.put_record(DeliveryStreamName="fresh", Record={"Data": f"{number}\n".encode()})
            put[number] = time.monotonic()
            time.sleep(PAUSE)
            look(client, seen, arrived)
        deadline = time.monotonic() + 30
        while len(arrived) < PUTS and time.monotonic() < deadline:
            look(client, seen, arrived)
    late = sorted(arrived[number] - put[number] for number in arrived)
    assert len(late) == PUTS, f"{PUTS - len(late)} records did not arrive"
    print(f"freshness with a buffer of 1 s: p50 {late[PUTS // 2]:.2f} s, p99 {late[PUTS * 99 // 100]:.2f} s, "
          f"at most {late[-1]:.2f} s, from PutRecord's reply to its object's being listed")


def look(client, seen, arrived):
    for entry in listed(client, "fresh/"):
        if entry["Key"] not in seen:
            now = time.monotonic()
            seen.add(entry["Key"])
            body = client.get_object(Bucket="lake", Key=entry["Key"])["Body"].read()
            arrived.update((int(number), now) for number in body.split())


def partitions(endpoint, client):
    columns = ", ".join(f"{{name: {name}, type: '{kind}'}}" for name, kind in COLUMNS.items())
    spec = f"""buffering: {{sizeMiB: 64, intervalSeconds: 60}}
  processing: {{metadataExtraction: {{query: '{{n: (.id % {PARTITIONS} | tostring)}}'}}}}
  dynamicPartitioning: {{enabled: true}}
  formatConversion: {{schema: {{columns: [{columns}]}}}}"""
    delivery = STREAM.format(name="many", spec=spec, prefix="many/!{partitionKeyFromQuery:n}/")
    with Leat(endpoint, [delivery]) as leat:
        firehose = boto3.client("firehose", endpoint_url=leat.endpoint)
        time.sleep(1)
        idle, batch = leat.resident_mib(), []
        for line in lines():
            batch.append({"Data": line.encode()})
            if len(batch) == BATCH:
                firehose.put_record_batch(DeliveryStreamName="many", Records=batch)
                batch = []
        deadline = time.monotonic() + 180
        while len(listed(client, "many/")) < PARTITIONS and time.monotonic() < deadline:
            time.sleep(1)
        most = leat.resident_mib("VmHWM")
    print(f"memory   {idle:.0f} MiB idle, at most {most:.0f} MiB with {PARTITIONS} partitions of Parquet being filled")


PARTS = {"flights": partial(convert, data_set=datasets.flights), "tweets": partial(convert, data_set=datasets.tweets),
         "freshness": freshness, "partitions": partitions}


def main():
    if not set(sys.argv[1:]) <= PARTS.keys():
        sys.exit(__doc__)
    os.environ.update(KEYS)
    shutil.rmtree(DATA, ignore_errors=True)
    DATA.mkdir(parents=True)
    with serving_s3(DATA / "s3") as s3:
        for name in sys.argv[1:] or PARTS:
            PARTS[name](s3.endpoint, s3.client)


main()
