"""Reads compressed and damaged records with `leat tail`, a query, an application and DiscoverInputSchema.

query_decoding.py PORT    where the server calls Lambda functions
"""

import gzip
import json
import os
import subprocess
import sys
import time
import zlib
from base64 import b64decode, b64encode
from datetime import UTC, datetime
from http.server import BaseHTTPRequestHandler, HTTPServer
from threading import Thread

import boto3
import pyarrow

from e2e.clients.lib.commands import apply, leat, query, wait_for

EVENTS = [{"id": "1", "timestamp": 1, "message": json.dumps({"level": level})} for level in ("info", "error")]
LOGS = gzip.compress(json.dumps({"messageType": "DATA_MESSAGE", "logGroup": "web", "logEvents": EVENTS}).encode())
RECORDS = [
    gzip.compress(json.dumps({"n": 1, "name": "Müller\u009b"}).encode()),
    zlib.compress(b'{"n": 2}'),
    pyarrow.compress(b'{"n": 4}', "zstd", asbytes=True),
    gzip.compress(b'{"n": 8}')[:-9],
    b'{"n": "secret"}',
]
kinesis = boto3.client("kinesis")


class Gunzip(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        records = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["records"]
        for record in records:
            record.update(result="Ok", data=b64encode(gzip.decompress(b64decode(record["data"]))).decode())
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"records": records}).encode())


def put(stream: str, records: list[bytes]) -> None:
    kinesis.put_records(StreamName=stream, Records=[{"PartitionKey": f"k{len(it)}", "Data": it} for it in records])


def on_terminal(*args: str) -> str:
    ours, theirs = os.openpty()
    subprocess.run([os.environ["LEAT"], *args], stdout=theirs, timeout=60, check=True)
    os.write(theirs, b"END")
    shown = b""
    while not shown.endswith(b"END"):
        shown += os.read(ours, 4096)
    return shown.decode()


def exported(stream: str) -> list[dict[str, object]]:
    lines = leat("tail", stream, "--no-follow", "--json").stdout.splitlines()
    return [json.loads(line) | {"time": 0, "sequenceNumber": 0} for line in lines]


def check_commands() -> None:
    assert query("SELECT SUM(n) FROM events") == ([(7,)], 2)
    assert query("SELECT logGroup, message.level FROM logs") == ([("web", "info"), ("web", "error")], 0)
    assert leat("tail", "events", "--no-follow").stdout == b"".join(it + b"\n" for it in RECORDS)
    assert b"1 record could not be decoded" in leat("tail", "events", "--no-follow", "--decode").stderr
    assert 'Müller\\u009b"}\r\n{"n": 2}\r\n{"n": 4}' in on_terminal("tail", "events", "--no-follow")
    assert "Müller\\u{9b}" in on_terminal("sql", "query", "--from-oldest", "SELECT name FROM events LIMIT 1")
    leat("put", "copy", "--create", stdin=leat("tail", "events", "--no-follow", "--json").stdout)
    assert exported("copy") == exported("events")


def check_end_time() -> None:
    moments = []
    for shards in (2, 1, 2):
        put("times", [b"1", b"10", b"100"])
        time.sleep(0.01)
        moments.append(datetime.now(UTC).isoformat())
        time.sleep(0.01)
        put("times", [b"1000"])
        apply("Stream", "times", {"shardCount": shards})
    for moment, want in zip(moments, (111, 1222, 2333), strict=True):
        assert query("SELECT SUM(COL_0) FROM times", "--until", moment) == ([(want,)], 0)
        assert query("SELECT SUM(COL_0) FROM times", "--from", moment) == ([(3333 - want,)], 0)


def check_refusals() -> None:
    schema = {"format": {"json": {}}, "columns": [{"name": "n", "sqlType": "DOUBLE"}]}
    start = {"startingPosition": "TRIM_HORIZON"}
    inputs = [{"namePrefix": "I", "stream": {"name": "events"}, "schema": schema, **start}]
    outputs = [{"name": "RESULT", "stream": {"name": "results"}}]
    sql = {"dialect": "Query", "code": "SELECT n AS value FROM events", "inputs": inputs, "outputs": outputs}
    put_backlog()
    apply("AnalyticsApp", "app", {"runtime": "SQL", "sql": sql})
    delivery: dict[str, object] = {
        "source": {"stream": {"name": "events", **start}},
        "buffering": {"intervalSeconds": 1},
        "processing": {"decompression": {}},
        "destination": {"directory": {"path": "lake"}},
    }
    apply("DeliveryStream", "lake", delivery)
    wait_for(lambda: query("SELECT COUNT(*) FROM results"), ([(21,)], 0))
    assert query("SELECT SUM(value), COUNT(row_time) FROM results") == ([(187, 21)], 0)
    put("events", RECORDS[-1:])
    reason = b"4 records: a value of the column n is not of type DOUBLE\n"
    wait_for(lambda: leat("get", "applications").stdout.split(b"refused ")[-1], reason)
    wait_for(lambda: leat("get", "deliveries").stdout.split(b"refused ")[-1][:10], b"5 records:")


def put_backlog() -> None:
    """An application takes compressed records in small steps, and refuses those that grow too much."""
    put("events", [gzip.compress(b'{"n": 1000}' + b" " * 1_000_000)])
    for _ in range(6):
        put("events", [gzip.compress(json.dumps({"n": 10, "noise": os.urandom(50_000).hex()}).encode())] * 3)


def check_discovery(port: int) -> None:
    Thread(target=HTTPServer(("127.0.0.1", port), Gunzip).serve_forever, daemon=True).start()
    function = {"ResourceARN": "arn:aws:lambda:us-east-1:000000000000:function:gunzip"}
    found = boto3.client("kinesisanalyticsv2").discover_input_schema(
        ResourceARN="arn:aws:kinesis:us-east-1:000000000000:stream/logs",
        ServiceExecutionRole="arn:aws:iam::000000000000:role/any",
        InputProcessingConfiguration={"InputLambdaProcessor": function},
    )
    assert found["InputSchema"]["RecordColumns"][-1]["Mapping"] == "$.logEvents[0:].message", found
    assert found["ProcessedInputRecords"] == [gzip.decompress(LOGS).decode()], found


for name in ("events", "logs", "results", "times"):
    kinesis.create_stream(StreamName=name, ShardCount=1)
put("events", RECORDS)
put("logs", [LOGS])
check_commands()
check_end_time()
check_refusals()
check_discovery(int(sys.argv[1]))
