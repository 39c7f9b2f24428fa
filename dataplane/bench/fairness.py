#!/usr/bin/env python3
"""Measures what slow clients and idle resources cost the others, in `leat standalone`. Needs go.

    cargo build --release -p dataplane && dataplane/bench/fairness.py --baseline OTHER_BUILD

- latency: one client puts 100 records of 1 kB, and gets them. Rounds without others alternate with rounds beside 100
  clients that stall and 100 that trickle at 100 kbit/s. Half of each put 10 MB, and half get as much. Such a client
  starts again when the server has refused or disconnected it.
- speed: both builds run at the same time, and write and read 100 MB in alternating order, for 10 rounds. Then they
  start anew, because two processes of one build can differ by several percent. A ratio is the mean of the starts'
  medians.
- idle: 200 SQL applications with a window, and 200 delivery streams. Each has processed a record.
"""

import argparse
import asyncio
import base64
import contextlib
import http.client
import json
import multiprocessing
import shutil
import statistics
import time
from pathlib import Path
from typing import Any

from servers import kinesis, reads
from servers.harness import DATA, ROOT, Load, Result, free_ports, measure, prepare_work, processor_seconds, run, running

Json = dict[str, Any]
SHARD = "shardId-000000000000"
CLIENTS_OF_EACH_KIND = 50
TRICKLE_BYTES, TRICKLE_SECONDS = 1_250, 0.1
LATENCY_SECONDS = 15
ROUNDS_PER_START = 10
IDLE_RESOURCES = 200
# The first checkpoints are over after this time, and the measurement then covers all periodic work.
SETTLE_SECONDS, IDLE_SECONDS = 75, 600
APPLICATION = """
CREATE TABLE orders (item STRING, sold TIMESTAMP(3), WATERMARK FOR sold AS sold - INTERVAL '5' SECOND)
  WITH ('connector' = 'kinesis', 'stream' = 'STREAM', 'format' = 'json');
CREATE TABLE sales (item STRING, sold BIGINT) WITH ('connector' = 'kinesis', 'stream' = 'sales', 'format' = 'json');
INSERT INTO sales SELECT item, COUNT(*) FROM TABLE(TUMBLE(TABLE orders, DESCRIPTOR(sold), INTERVAL '1' MINUTE))
  GROUP BY item, window_start, window_end;
"""


def headers(operation: str) -> dict[str, str]:
    scope = "any/20260101/us-east-1/kinesis/aws4_request"
    return {
        "host": "localhost",
        "content-type": "application/x-amz-json-1.1",
        "x-amz-target": f"Kinesis_20131202.{operation}",
        "x-amz-date": "20260101T000000Z",
        "authorization": f"AWS4-HMAC-SHA256 Credential={scope}, SignedHeaders=host, Signature=00",
    }


def call(connection: http.client.HTTPConnection, operation: str, request: Json) -> tuple[Json, float]:
    """Returns the response, and the milliseconds until its last byte."""
    body, started = json.dumps(request).encode(), time.monotonic()
    connection.request("POST", "/", body, headers(operation))
    response = connection.getresponse()
    text, milliseconds = response.read(), 1_000 * (time.monotonic() - started)
    if response.status != 200:
        raise SystemExit(f"{operation} failed: {text!r}")
    return json.loads(text or "{}"), milliseconds


def put(stream: str, count: int, data: bytes) -> Json:
    return {"StreamName": stream, "Records": count * [{"PartitionKey": "a", "Data": base64.b64encode(data).decode()}]}


def iterator(connection: http.client.HTTPConnection, stream: str, position: str) -> Json:
    request = {"StreamName": stream, "ShardId": SHARD, "ShardIteratorType": position}
    return call(connection, "GetShardIterator", request)[0]


async def misbehave(port: int, request: bytes, is_upload: bool, trickles: bool) -> None:
    while True:
        reader, writer = await asyncio.open_connection("127.0.0.1", port, limit=TRICKLE_BYTES)
        with contextlib.suppress(OSError), contextlib.closing(writer):
            if is_upload and trickles:
                for start in range(0, len(request), TRICKLE_BYTES):
                    writer.write(request[start : start + TRICKLE_BYTES])
                    await asyncio.gather(writer.drain(), asyncio.sleep(TRICKLE_SECONDS))
            else:
                writer.write(memoryview(request)[: -1 if is_upload else None])
            while (is_upload or trickles) and await reader.read(TRICKLE_BYTES):
                await asyncio.sleep(TRICKLE_SECONDS)
            await asyncio.sleep(0 if is_upload or trickles else LATENCY_SECONDS)
        await asyncio.sleep(1)


def crowd(port: int, calls: dict[str, Json]) -> None:
    async def run_all() -> None:
        async with asyncio.TaskGroup() as tasks:
            for operation, request in calls.items():
                body = json.dumps(request)
                fields = headers(operation) | {"content-length": str(len(body)), "connection": "close"}
                head = "".join(f"{name}: {value}\r\n" for name, value in fields.items())
                whole = f"POST / HTTP/1.1\r\n{head}\r\n{body}".encode()
                for trickles in CLIENTS_OF_EACH_KIND * [False, True]:
                    tasks.create_task(misbehave(port, whole, operation == "PutRecords", trickles))

    asyncio.run(run_all())


def latency(rounds: int) -> None:
    [port] = free_ports(1)
    with running({port: kinesis.standalone_command(port, verifies=False, data=DATA / "latency")}):
        client = http.client.HTTPConnection("127.0.0.1", port)
        for stream in ["orders", "bulk"]:
            call(client, "CreateStream", {"StreamName": stream, "ShardCount": 1})
        large, small = put("bulk", 500, bytes(20_000)), put("orders", 100, bytes(1_000))
        call(client, "PutRecords", large)
        times: dict[tuple[str, bool], list[float]] = {}
        for is_crowded in rounds * [False, True]:
            calls = {"PutRecords": large, "GetRecords": iterator(client, "bulk", "TRIM_HORIZON")}
            others = multiprocessing.Process(target=crowd, args=(port, calls if is_crowded else {}))
            others.start()
            time.sleep(1)
            position, end = iterator(client, "orders", "LATEST"), time.monotonic() + LATENCY_SECONDS
            while time.monotonic() < end:
                times.setdefault(("PutRecords", is_crowded), []).append(call(client, "PutRecords", small)[1])
                page, milliseconds = call(client, "GetRecords", position)
                times.setdefault(("GetRecords", is_crowded), []).append(milliseconds)
                position = {"ShardIterator": page["NextShardIterator"]}
                time.sleep(0.01)
            others.kill()
            others.join()
    for operation in ["PutRecords", "GetRecords"]:
        alone, beside = (statistics.quantiles(times[operation, it], n=100)[-1] for it in [False, True])
        print(f"{operation}: p99 {alone:.1f} ms alone, {beside:.1f} ms beside others; ratio {beside / alone:.2f}")


def write_and_read(port: int, process: int) -> tuple[Result, Result]:
    endpoint, load = f"http://127.0.0.1:{port}", Load(2_000, 100_000)

    def write(records: int) -> float:
        return float(kinesis.bench(endpoint, records, "--connections=32", "--size=1024")["megabytes_per_second"])

    return measure([process], load, write), reads.read("get-records", port, [process], load, None)


def compare(baseline: Path, order: int) -> list[list[tuple[Result, Result]]]:
    """Starts both builds. Returns their results in each round."""
    programs = dict(zip(free_ports(2), [kinesis.LEAT, baseline][::order], strict=True))
    commands = {port: kinesis.standalone_command(port, True, it, DATA / str(port)) for port, it in programs.items()}
    with running(commands) as processes:
        servers, pairs = list(zip(programs, processes, strict=True))[::order], []
        for port in programs:
            kinesis.bench(f"http://127.0.0.1:{port}", 1, "--create", "--keep", "--shards=4")
        for turn in ROUNDS_PER_START // 2 * [order, -order]:
            pairs.append([write_and_read(*server) for server in servers[::turn]][::turn])
    for port in programs:
        shutil.rmtree(DATA / str(port))
    return pairs


def speed(baseline: Path, starts: int) -> None:
    run("go", "build", "-C", ROOT / "dataplane/bench/clients", "-o", reads.PROGRAM, "./reads")
    runs = [compare(baseline, (-1) ** number) for number in range(starts)]
    for at, operation in enumerate(["PutRecords", "GetRecords"]):
        ratios = [statistics.median(own[at][0] / other[at][0] for own, other in pairs) for pairs in runs]
        ratio, error = statistics.geometric_mean(ratios), statistics.stdev(ratios) / starts**0.5
        results = [[side[at].server_milliseconds_per_megabyte or 0 for side in pair] for it in runs for pair in it]
        own, other = map(sum, zip(*results, strict=True))
        print(f"{operation}: {ratio:.3f} of the speed (standard error {error:.3f}), {own / other:.3f} of the CPU")


def idle(seconds: int) -> None:
    def resource(kind: str, name: str, spec: Json) -> str:
        return json.dumps({"apiVersion": "leat.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec})

    streams = [f"s{number}" for number in range(IDLE_RESOURCES)]
    resources = [resource("Stream", name, {"shardCount": 1}) for name in [*streams, "sales"]]
    for name in streams:
        sql = {"dialect": "Flink", "code": APPLICATION.replace("'STREAM'", f"'{name}'")}
        delivery = {"source": {"stream": {"name": name}}, "destination": {"directory": {"path": str(DATA / "lake")}}}
        resources.append(resource("AnalyticsApp", name, {"runtime": "SQL", "sql": sql}))
        resources.append(resource("DeliveryStream", name, delivery | {"buffering": {"intervalSeconds": 1}}))
    (DATA / "idle.yaml").write_text("\n---\n".join(resources))
    [port] = free_ports(1)
    command = [*kinesis.standalone_command(port, verifies=False, data=DATA / "idle"), "-f", DATA / "idle.yaml"]
    with running({port: command}) as processes:
        client = http.client.HTTPConnection("127.0.0.1", port)
        for name in streams:
            call(client, "PutRecords", put(name, 1, b'{"item": "tea", "sold": "2026-01-01 00:00:00"}'))
        time.sleep(SETTLE_SECONDS)
        before = processor_seconds(processes)
        time.sleep(seconds)
        percent = 100 * (processor_seconds(processes) - before) / seconds
    print(f"{IDLE_RESOURCES} idle applications and as many idle delivery streams: {percent:.2f} % of a CPU")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--latency-rounds", type=int, default=4, help="0 leaves the part out")
    parser.add_argument("--baseline", type=Path, help="another build of leat, for the comparison of speed")
    parser.add_argument("--speed-starts", type=int, default=20)
    parser.add_argument("--idle-seconds", type=int, default=IDLE_SECONDS, help="0 leaves the part out")
    options = parser.parse_args()
    prepare_work()
    if options.latency_rounds:
        latency(options.latency_rounds)
    if options.baseline:
        speed(options.baseline, options.speed_starts)
    if options.idle_seconds:
        idle(options.idle_seconds)
    shutil.rmtree(DATA)


if __name__ == "__main__":
    main()
