#!/usr/bin/env python3
"""Compares Leat with other servers and with its limits. The main load is PutRecords: 500 records of 1 KiB, 4 shards.

    cargo build --release -p dataplane -p bench && dataplane/bench/peers.py [ROUNDS] [NAME ...]

The names, by default all of them:

- leat-verified, leat: one process, with and without verification of signatures. Nothing expires, so no file is reused.
- gateway, gateway-3: Leat on Kubernetes, with one and three replicas. `e2e/cluster-bench.sh peers` provides --cluster.
- kafka, kafka-3: one broker, and three with min.insync.replicas=2. The client is franz-go. Needs mvn, java and go.
- nats, nats-3: JetStream with one and three replicas. Needs go.
- kafka-flush, kafka-3-flush, nats-flush, nats-3-flush: the same with a flush before each acknowledgement, as in Leat.
- kinesalite: needs npm.
- disk, disk-3: fio's durable writes of 512 KiB, and a third of them. Needs fio.
- loopback: the limit on shared processors. A server of `bench` only receives such bodies and writes them durably.
- baseline-verified, baseline: another build of leat, with --baseline.

Other loads have a suffix. Without names, they run for leat-verified, baseline-verified and one peer:

- -16: with 16 batches in flight.
- -small, -small-4, -small-2500: the same with as many records of 300 bytes, to 256, 4 or 2,500 shards at random.
- -single: a quarter of these records to 256 shards, each in its own call, from 1,000 connections.
- -cloud: as -small, on a disk that a control group limits to 3,000 writes and 125 MB a second. Needs root. Its p99 is
  that of PutRecords at 10 MB/s; all others are those of single writes to an idle server.

Reads have the records of -small-4, or with the suffix -256 those of -small. Clients do not decode them.

- leat-get-records, leat-fan-out, kafka-read: a consumer catches up. Kafka has all records in the page cache.
- ready-get-records, ready-fan-out: the limit. A server only repeats one of Leat's replies.
- leat-get-records-tip, leat-fan-out-tip, kafka-read-tip: three consumers get the records while they are written.

Each server starts on an empty directory of the disk of target/, and gets 1 GB as a warm-up. Then 2 GB are measured, or
1 GB with three copies. The slowest servers get a twentieth of both. All clients repeat prepared records, without
compression, and have 32 batches in flight. Leat's client signs each request.

Every round measures all servers, one after the other. The order is reversed in every second round, so that a drift of
the machine favours none. A ratio is the median of the ratios of the rounds. Processor time is without the client's.
"""

import argparse
import os
import shutil
import statistics
from collections.abc import Callable
from functools import partial
from itertools import product
from pathlib import Path

from peer_plots import write_plots
from servers import kinesis, limits, reads
from servers.harness import DATA, Load, Result, Shape
from servers.kafka import kafka
from servers.nats import nats

ONE_COPY = Load(warm_up=1_000_000, measured=2_000_000)
THREE_COPIES = Load(warm_up=1_000_000, measured=1_000_000)
SLOW = 1 / 20
SMALL = Shape(shards=256, record_bytes=300, batches_in_flight=16)
# The shape, the part of the records, and the peer.
OTHER_LOADS = {
    "-16": (Shape(batches_in_flight=16), 1, "kafka"),
    "-small": (SMALL, 1, "kafka"),
    "-small-4": (SMALL._replace(shards=4), 1, "kafka"),
    "-small-2500": (SMALL._replace(shards=2_500), 1, "kafka"),
    "-single": (SMALL._replace(batches_in_flight=1_000, batch_records=1), 1 / 4, "kafka"),
    "-cloud": (SMALL._replace(has_cloud_disk=True), 1, "kafka-flush"),
}
COMPARISONS = {
    "leat-verified": "kafka kafka-flush nats nats-flush kinesalite disk loopback baseline-verified",
    "leat": "disk loopback baseline",
    "gateway": "leat-verified",
    "gateway-3": "gateway kafka-3 kafka-3-flush nats-3 nats-3-flush disk-3",
    "gateway-3-small": "kafka-3-small",
    **{f"leat-verified{load}": f"{it[2]}{load} baseline-verified{load}" for load, it in OTHER_LOADS.items()},
}
READ_SHAPES = {"": SMALL._replace(shards=4), "-256": SMALL}
READ_CALLS = ["get-records", "fan-out"]
for shards, call in product(READ_SHAPES, READ_CALLS):
    COMPARISONS[f"leat-{call}{shards}"] = f"ready-{call}{shards} kafka-read{shards}"
    COMPARISONS[f"leat-{call}-tip{shards}"] = f"kafka-read-tip{shards}"
COMPARISONS["leat-verified-small"] += " leat-verified-small-4"
COMPARISONS["leat-verified-small-2500"] += " leat-verified-small"


def read_measurements(load: Load) -> dict[str, Callable[[], Result]]:
    found: dict[str, Callable[[], Result]] = {}
    for (shards, shape), tip in product(READ_SHAPES.items(), ["", "-tip"]):
        shaped = load._replace(shape=shape)
        found[f"kafka-read{tip}{shards}"] = partial(reads.from_kafka, shaped, at_tip=bool(tip))
        for call in READ_CALLS:
            found[f"leat-{call}{tip}{shards}"] = partial(reads.leat, shaped, call, at_tip=bool(tip))
            found[f"ready-{call}{shards}"] = partial(reads.ready_replies, shaped, call)
    return found


def measurements(options: argparse.Namespace) -> dict[str, Callable[[], Result]]:
    one, three = ONE_COPY.times(options.scale), THREE_COPIES.times(options.scale)
    others = {suffix: one.times(part)._replace(shape=shape) for suffix, (shape, part, _) in OTHER_LOADS.items()}
    found: dict[str, Callable[[], Result]] = {}
    for name, program in [("baseline", options.baseline), ("leat", kinesis.LEAT)]:
        if program:
            found[name] = partial(kinesis.standalone, one, verifies=False, program=program)
            for suffix, load in {"": one, **others}.items():
                found[f"{name}-verified{suffix}"] = partial(kinesis.standalone, load, verifies=True, program=program)
    for suffix, copies, load in [("", 1, one), ("-3", 3, three)]:
        if options.cluster:
            found[f"gateway{suffix}"] = partial(kinesis.kubernetes, load, kinesis.Cluster(*options.cluster), copies)
        found[f"kafka{suffix}"] = partial(kafka, load, copies, flushes=False)
        found[f"kafka{suffix}-flush"] = partial(kafka, load, copies, flushes=True)
        found[f"nats{suffix}"] = partial(nats, load, copies, flushes=False)
        found[f"nats{suffix}-flush"] = partial(nats, load.times(SLOW), copies, flushes=True)
        found[f"disk{suffix}"] = partial(limits.disk, load, copies)
    for suffix, (_, _, peer) in OTHER_LOADS.items():
        flushes = peer == "kafka-flush"
        found[f"{peer}{suffix}"] = partial(kafka, others[suffix].times(SLOW if flushes else 1), 1, flushes=flushes)
    if options.cluster:
        small = three._replace(shape=SMALL)
        found["gateway-3-small"] = partial(kinesis.kubernetes, small, kinesis.Cluster(*options.cluster), 3)
        found["kafka-3-small"] = partial(kafka, small, 3, flushes=False)
    return found | {
        **read_measurements(one),
        "loopback": partial(limits.loopback, one),
        "kinesalite": partial(kinesis.kinesalite, one.times(SLOW)),
    }


def print_result(name: str, result: Result) -> None:
    rate, time, latency = result
    line = f"{name:<28} {rate:7.1f} MB/s"
    line += f"  {time:6.2f} ms of processor time for each MB" if time else ""
    line += f"  p99 {latency:.2f} ms" if latency else ""
    print(line, flush=True)


def median_of(rounds: list[Result]) -> Result:
    return Result._make(None if None in values else statistics.median(values) for values in zip(*rounds, strict=True))


def print_ratios(ours: str, theirs: str, results: dict[str, list[Result]]) -> None:
    ratios = [
        Result._make(a / b if a and b else None for a, b in zip(our, their, strict=True))
        for our, their in zip(results[ours], results[theirs], strict=True)
    ]
    rate, time, latency = median_of(ratios)
    line = f"{ours} is {rate:.2f} times as fast as {theirs}"
    line += f", with {time:.2f} of its processor time" if time else ""
    line += f" and {latency:.2f} of its p99" if latency else ""
    print(line)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("rounds", nargs="?", type=int, default=3, metavar="ROUNDS")
    parser.add_argument("names", nargs="*", metavar="NAME")
    parser.add_argument("--scale", type=float, default=1, help="write this fraction of the records, for a first try")
    parser.add_argument("--baseline", type=Path, metavar="PROGRAM", help="another build of leat to compare with")
    parser.add_argument("--plots", type=Path, metavar="DIRECTORY", help="where to write plots of the medians")
    parser.add_argument(
        "--cluster",
        nargs=2,
        metavar=("ENDPOINT", "NAMESPACE"),
        help="the gateway of kubectl's cluster, and the namespace of the key in AWS_ACCESS_KEY_ID",
    )
    options = parser.parse_args()
    known = measurements(options)
    results: dict[str, list[Result]] = {name: [] for name in options.names or known}
    if unknown := results.keys() - known.keys():
        parser.error(f"unknown names: {', '.join(unknown)}; with these options, there are {', '.join(known)}")
    if not kinesis.LEAT.exists():
        parser.error("first run: cargo build --release -p dataplane -p bench")
    if not options.cluster:
        os.environ.update(AWS_ACCESS_KEY_ID="any", AWS_SECRET_ACCESS_KEY="any")
    os.environ.pop("AWS_SESSION_TOKEN", None)
    # Leat must not request credentials from the metadata service of a cloud.
    os.environ.update(AWS_REGION="us-east-1", AWS_METADATA_ENDPOINT="http://127.0.0.1:1")

    for number in range(options.rounds):
        for name in reversed(results) if number % 2 else results:
            shutil.rmtree(DATA, ignore_errors=True)
            DATA.mkdir(parents=True)
            # Otherwise the disk would still write what the last server left in the page cache.
            os.sync()
            results[name].append(known[name]())
            print_result(name, results[name][-1])
    shutil.rmtree(DATA)
    print("\nMedians:")
    for name, rounds in results.items():
        print_result(name, median_of(rounds))
    for ours, others in COMPARISONS.items():
        for theirs in others.split():
            if ours in results and theirs in results:
                print_ratios(ours, theirs, results)
    if options.plots:
        write_plots(options.plots, results)


if __name__ == "__main__":
    main()
