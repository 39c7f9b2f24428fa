#!/usr/bin/env python3
"""Measures the time from a write until a function is called with its record. Needs go.

    cargo build --release -p dataplane && dataplane/bench/functions.py

The limit is the response to the same write, because no function gets a record before it is durable. Leat verifies
signatures, and the mapping has the default settings.
"""

import argparse
import os
import shutil
from pathlib import Path

from servers.harness import DATA, ROOT, WORK, free_ports, run, running
from servers.kinesis import LEAT, standalone_command

CLIENT = WORK / "functions"
# Shards, and records per second.
LOADS = [(1, 100), (16, 100), (16, 1_000)]
MANIFESTS = """{apiVersion: leat.dev/v1alpha1, kind: Stream, metadata: {name: orders}, spec: {shardCount: %d}}
---
{apiVersion: leat.dev/v1alpha1, kind: DeliveryStream, metadata: {name: ship},
 spec: {source: {stream: {name: orders}}, destination: {function: {url: "http://127.0.0.1:%d"}}}}
"""


def measure(program: Path, shards: int, rate: int, seconds: int) -> str:
    shutil.rmtree(DATA, ignore_errors=True)
    DATA.mkdir(parents=True)
    leat, function = free_ports(2)
    (DATA / "orders.yaml").write_text(MANIFESTS % (shards, function))
    with running({leat: [*standalone_command(leat, program=program), "-f", str(DATA / "orders.yaml")]}):
        return run(CLIENT, f"http://127.0.0.1:{leat}", f"127.0.0.1:{function}", str(rate), str(seconds)).strip()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=20, help="the duration of each load")
    parser.add_argument("--program", type=Path, default=LEAT, help="another build of leat")
    options = parser.parse_args()
    os.environ.update(AWS_ACCESS_KEY_ID="any", AWS_SECRET_ACCESS_KEY="any")
    run("go", "build", "-C", ROOT / "dataplane/bench/clients", "-o", CLIENT, "./functions")
    for shards, rate in LOADS * options.rounds:
        print(
            f"{shards:2} shards, {rate:4} records/s: {measure(options.program, shards, rate, options.seconds)}",
            flush=True,
        )
    shutil.rmtree(DATA)


if __name__ == "__main__":
    main()
