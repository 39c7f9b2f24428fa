"""Reads of Leat and of Kafka, and their limit: a server that only repeats one of Leat's replies."""

import subprocess
import time
from collections.abc import Callable
from pathlib import Path

from . import kafka, kinesis
from .harness import ROOT, WORK, Load, Result, free_ports, go_client, processor_seconds, run, running

PROGRAM = WORK / "reads"
CONSUMERS_AT_TIP = 3
Write = Callable[[int], object]


def reply_file(call: str, load: Load) -> Path:
    return WORK / f"{call}-{load.shape.shards}.reply"


def read(call: str, port: int, processes: list[int], load: Load, write: Write | None) -> Result:
    """With `write`, three consumers get the records while they are written. The rate is that of each consumer."""
    position, consumers = ("LATEST", CONSUMERS_AT_TIP) if write else ("TRIM_HORIZON", 1)
    reply = WORK / "tip.reply" if write else reply_file(call, load)
    command = [PROGRAM, call, f"127.0.0.1:{port}", reply, load.shape.shards, consumers, load.measured, position]
    before = processor_seconds(processes)
    with subprocess.Popen(list(map(str, command)), stdout=subprocess.PIPE) as client:
        assert client.stdout
        client.stdout.readline()
        started = time.monotonic()
        if write:
            write(load.measured)
    if client.returncode:
        raise SystemExit(f"reading by {call} failed")
    megabytes, seconds = load.measured * load.shape.record_bytes / 1e6, time.monotonic() - started
    return Result(megabytes / seconds, 1_000 * (processor_seconds(processes) - before) / megabytes)


def measure(call: str, port: int, processes: list[int], load: Load, write: Write, at_tip: bool) -> Result:
    """The first read is the warm-up."""
    run("go", "build", "-C", ROOT / "dataplane/bench/clients", "-o", PROGRAM, "./reads")
    write(load.measured)
    read(call, port, processes, load, None)
    return read(call, port, processes, load, write if at_tip else None)


def leat(load: Load, call: str, at_tip: bool) -> Result:
    [port] = free_ports(1)
    endpoint, shape = f"http://127.0.0.1:{port}", load.shape
    options = [f"--connections={shape.batches_in_flight}", f"--size={shape.record_bytes}"]
    reply_file(call, load).unlink(missing_ok=True)
    with running({port: kinesis.standalone_command(port)}) as processes:
        kinesis.bench(endpoint, 1, "--create", "--keep", f"--shards={shape.shards}")
        return measure(call, port, processes, load, lambda count: kinesis.bench(endpoint, count, *options), at_tip)


def from_kafka(load: Load, at_tip: bool) -> Result:
    with kafka.cluster(1, flushes=False) as (port, processes):
        return measure("kafka", port, processes, load, go_client("kafka", port, 1, load.shape), at_tip)


def ready_replies(load: Load, call: str) -> Result:
    if not reply_file(call, load).exists():
        leat(load, call, at_tip=False)
    [port] = free_ports(1)
    with running({port: [PROGRAM, "serve", f"127.0.0.1:{port}", reply_file(call, load)]}) as processes:
        return read(call, port, processes, load, None)
