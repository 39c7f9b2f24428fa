#!/usr/bin/env python3
"""Measures whether the time and memory of target/release/leat grow no faster than its load. Each part measures a size
and ten times that size; without names, all parts run.

    cargo build --release -p dataplane && e2e/setup.sh && e2e/.venv/bin/python dataplane/bench/scale.py [PART ...]

- consumers: time from the response of PutRecord until a consumer with enhanced fan-out has the record, on an idle
  machine. First for a single consumer, then for 100 and 1,000, of which each stream has 20 as on AWS, then for 1,000
  consumers of one stream. Each consumer is a connection of one process that only looks for records in the bytes. Except
  for the single consumer, all cases have 1,000 deliveries a second, so their processor times are comparable.
- shards: 1,000 and 10,000 shards in one process: the time to create them, to put a record into each of them, to list
  them and to start with them; memory, and processor time while idle. 10,000 shards need 3 GB of disk, and 40,000 open
  files: with a lower limit (`ulimit -Hn`), the part measures fewer shards.
- records: 10 and 100 GB of records in 4 shards: start time, memory, and the time to read the oldest and the newest
  record of a shard, each for the first time after a start. This writes all the bytes, but needs only 10 GB of disk:
  every 5 GB it frees the space of the segments (`fallocate --punch-hole`), except for the oldest and newest of each
  shard. The files keep their size and their first MiB, which is all that a start reads of them.
"""

import argparse
import base64
import http.client
import json
import multiprocessing
import multiprocessing.connection
import os
import pathlib
import re
import resource
import selectors
import shutil
import signal
import socket
import statistics
import subprocess
import threading
import time

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

ROOT = pathlib.Path(__file__).resolve().parents[2]
LEAT = ROOT / "target/release/leat"
DATA = ROOT / "target/scale"
# Leat must not request credentials from the metadata service of a cloud.
ENVIRONMENT = os.environ | {"AWS_ACCESS_KEY_ID": "any", "AWS_SECRET_ACCESS_KEY": "any",
                            "AWS_METADATA_ENDPOINT": "http://127.0.0.1:1"}
STARTS = 3
IDLE_SECONDS = 10
RECORD = base64.b64encode(b"a record of scale.py").decode()


class Leat:
    """A server process on DATA that runs until the end of a with block."""

    def __enter__(self) -> "Leat":
        self.process = subprocess.Popen([LEAT, "standalone", "--data-dir", DATA, "--listen", "127.0.0.1:0"],
                                        stderr=subprocess.PIPE, text=True, env=ENVIRONMENT)
        log = []
        for line in self.process.stderr:
            log.append(line)
            if found := re.search(r"serving .* on http://(\S+) after (\d+) ms", line):
                self.address, self.started_ms = found[1], int(found[2])
                # The server would block if nobody read its log.
                threading.Thread(target=self.process.stderr.read, daemon=True).start()
                return self
        raise RuntimeError("".join(log))

    def __exit__(self, *_) -> None:
        self.process.send_signal(signal.SIGTERM)
        self.process.wait(120)

    def sign(self, operation: str, request: dict) -> tuple[dict[str, str], bytes]:
        """Returns the headers and the body."""
        body = json.dumps(request).encode()
        headers = {"Content-Type": "application/x-amz-json-1.1", "X-Amz-Target": f"Kinesis_20131202.{operation}"}
        signed = AWSRequest("POST", f"http://{self.address}", data=body, headers=headers)
        SigV4Auth(Credentials("any", "any"), "kinesis", "us-east-1").add_auth(signed)
        return dict(signed.headers), body

    def call(self, operation: str, **request) -> tuple[dict, float]:
        """Returns the response and the seconds until it arrived, without the time of this program's JSON."""
        headers, body = self.sign(operation, request)
        connection = http.client.HTTPConnection(self.address, timeout=120)
        started = time.monotonic()
        connection.request("POST", "/", body, headers)
        response = connection.getresponse()
        text = response.read()
        seconds = time.monotonic() - started
        connection.close()
        assert response.status == 200, text
        return json.loads(text or "{}"), seconds

    def create(self, stream: str, shards: int) -> None:
        self.call("CreateStream", StreamName=stream, ShardCount=shards)
        while self.describe(stream)["StreamStatus"] != "ACTIVE":
            time.sleep(0.05)

    def describe(self, stream: str) -> dict:
        return self.call("DescribeStreamSummary", StreamName=stream)[0]["StreamDescriptionSummary"]

    def resident_mib(self) -> float:
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        return int(re.search(r"VmRSS:\s+(\d+)", status)[1]) / 1024

    def processor_seconds(self) -> float:
        fields = pathlib.Path(f"/proc/{self.process.pid}/stat").read_text().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def consumers(scale: float) -> None:
    for streams, full_count in [(1, 1), (5, 20), (50, 20), (1, 1_000)]:
        consumers_each = max(1, int(full_count * scale))
        pause = max(0.02, consumers_each / 1_000)
        rounds = max(1, int(20 * scale / pause / streams))
        shutil.rmtree(DATA, ignore_errors=True)
        with Leat() as leat:
            print(f"streams: {streams}, with {consumers_each} consumers each:",
                  deliver(leat, streams, consumers_each, rounds, pause), flush=True)


def deliver(leat: Leat, streams: int, consumers_each: int, rounds: int, pause: float) -> str:
    """In each round, every stream gets a record, and the next stream's record follows after the pause."""
    requests = []
    for stream in range(streams):
        leat.create(f"s{stream}", 1)
        stream_arn = leat.describe(f"s{stream}")["StreamARN"]
        for consumer in range(consumers_each):
            reply, _ = leat.call("RegisterStreamConsumer", StreamARN=stream_arn, ConsumerName=f"c{consumer}")
            requests.append(leat.sign("SubscribeToShard", {
                "ConsumerARN": reply["Consumer"]["ConsumerARN"], "ShardId": "shardId-000000000000",
                "StartingPosition": {"Type": "TRIM_HORIZON"}}))
    before = leat.resident_mib()
    ours, theirs = multiprocessing.Pipe()
    receiver = multiprocessing.Process(target=receive, args=(leat.address, requests, rounds, theirs))
    receiver.start()
    # recv fails if the receiver ends early, but only when no other process has the other end of the pipe.
    theirs.close()
    ours.recv()
    time.sleep(1)

    used = leat.processor_seconds()
    replied: list[list[float]] = [[] for _ in range(streams)]
    for _ in range(rounds):
        for stream in range(streams):
            leat.call("PutRecord", StreamName=f"s{stream}", PartitionKey="k", Data=RECORD)
            replied[stream].append(time.monotonic())
            time.sleep(pause)
    arrivals = ours.recv()
    receiver.join()
    used = leat.processor_seconds() - used
    delays = sorted(1_000 * max(0, at - replied[number // consumers_each][place])
                    for number, times in enumerate(arrivals) for place, at in enumerate(times))
    return (f"p50 {delays[len(delays) // 2]:.2f} ms, p99 {delays[len(delays) * 99 // 100]:.2f} ms, "
            f"worst {delays[-1]:.2f} ms after PutRecord's response; {1e6 * used / len(delays):.0f} us of processor "
            f"time for each of {len(delays)} deliveries; {leat.resident_mib():.0f} MiB resident, {before:.0f} before "
            "the subscriptions")


def receive(address: str, requests: list[tuple[dict[str, str], bytes]], records: int,
            results: multiprocessing.connection.Connection) -> None:
    """Sends a message when all subscriptions have begun, and then the arrival times of each one's records."""
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    host, port = address.split(":")
    selector = selectors.DefaultSelector()
    for number, (headers, body) in enumerate(requests):
        lines = {"Host": address, "Content-Length": len(body), **headers}
        head = "POST / HTTP/1.1\r\n" + "".join(f"{name}: {value}\r\n" for name, value in lines.items()) + "\r\n"
        connection = socket.create_connection((host, int(port)))
        connection.sendall(head.encode() + body)
        selector.register(connection, selectors.EVENT_READ, number)
    wanted = RECORD.encode()
    silent = set(range(len(requests)))
    arrivals: list[list[float]] = [[] for _ in requests]
    unfinished = [b""] * len(requests)
    missing = records * len(requests)
    while missing:
        for key, _ in selector.select():
            number, received = key.data, key.fileobj.recv(1 << 20)
            now = time.monotonic()
            assert received, "the server ended a subscription"
            if number in silent:
                assert received.startswith(b"HTTP/1.1 200"), received
                silent.remove(number)
                if not silent:
                    results.send("subscribed")
            received = unfinished[number] + received
            count = received.count(wanted)
            arrivals[number] += [now] * count
            missing -= count
            unfinished[number] = received[1 - len(wanted):]
    results.send(arrivals)


def shards(scale: float) -> None:
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    # Leat allows one shard for every four open files.
    most = min(10_000, files_max // 4)
    for count in (int(most / 10 * scale), int(most * scale)):
        shutil.rmtree(DATA, ignore_errors=True)
        with Leat() as leat:
            started = time.monotonic()
            leat.create("many", count)
            print(f"{count} shards: created in {time.monotonic() - started:.2f} s", end="", flush=True)
            found, pages, request = [], [], {"StreamName": "many"}
            while request:
                reply, seconds = leat.call("ListShards", **request)
                found += reply["Shards"]
                pages.append(1_000 * seconds)
                request = {"NextToken": reply["NextToken"]} if "NextToken" in reply else None
            assert len(found) == count, len(found)
            putting = 0.0
            for start in range(0, count, 500):
                reply, seconds = leat.call("PutRecords", StreamName="many", Records=[
                    {"Data": RECORD, "PartitionKey": "k", "ExplicitHashKey": shard["HashKeyRange"]["StartingHashKey"]}
                    for shard in found[start:start + 500]])
                assert reply["FailedRecordCount"] == 0, reply
                putting += seconds
            print(f"; a record put into each in {putting:.2f} s; listed in {statistics.median(pages):.1f} ms for each "
                  f"of {len(pages)} pages; {leat.resident_mib():.0f} MiB resident", flush=True)
        starts = []
        for _ in range(STARTS):
            with Leat() as leat:
                starts.append(leat.started_ms)
                if len(starts) == STARTS:
                    time.sleep(IDLE_SECONDS)
                    used = leat.processor_seconds()
                    time.sleep(IDLE_SECONDS)
                    used = leat.processor_seconds() - used
                    print(f"{count} shards: started in {statistics.median(starts):.0f} ms; idle: "
                          f"{leat.resident_mib():.0f} MiB resident, {100 * used / IDLE_SECONDS:.2f} % of a processor",
                          flush=True)


def records(scale: float) -> None:
    shutil.rmtree(DATA, ignore_errors=True)
    create = ["--create", "--keep", "--shards", "4"]
    records_of_a_step = max(1, int(5e9 * scale / 10_240))
    for steps, gigabytes in [(2, 10 * scale), (18, 100 * scale)]:
        with Leat() as leat:
            for _ in range(steps):
                subprocess.run([LEAT, "bench", "--endpoint", f"http://{leat.address}", "--stream", "many", "--size",
                                "10240", "--records", str(records_of_a_step), *create],
                               check=True, stdout=subprocess.DEVNULL, env=ENVIRONMENT)
                create = []
                free_space()
            newest, _ = leat.call("PutRecord", StreamName="many", PartitionKey="k", Data=RECORD)
        segments = [segment.stat() for segment in DATA.glob("shards/*/*/*.segment")]
        stored = sum(segment.st_blocks for segment in segments) * 512 / 1e9
        print(f"{gigabytes:g} GB in {len(segments)} segments, which take {stored:.1f} GB of disk: {start(newest)}",
              flush=True)


def start(newest: dict[str, str]) -> str:
    starts, oldest_reads, newest_reads = [], [], []
    for _ in range(STARTS):
        with Leat() as leat:
            starts.append(leat.started_ms)
            oldest_reads.append(read_one(leat, newest["ShardId"], ShardIteratorType="TRIM_HORIZON"))
            newest_reads.append(read_one(leat, newest["ShardId"], ShardIteratorType="AT_SEQUENCE_NUMBER",
                                         StartingSequenceNumber=newest["SequenceNumber"]))
            resident = leat.resident_mib()
    return (f"started in {statistics.median(starts):.0f} ms; oldest record read in "
            f"{statistics.median(oldest_reads):.1f} ms, newest in {statistics.median(newest_reads):.1f} ms; "
            f"{resident:.0f} MiB resident")


def free_space() -> None:
    """Frees the space of all segments except the oldest and the newest three of each shard. The last ones can still be
    written."""
    kept = 1 << 20
    for shard in DATA.glob("shards/*/*"):
        for segment in sorted(shard.glob("*.segment"))[1:-3]:
            status = segment.stat()
            if status.st_blocks * 512 > 2 * kept:
                subprocess.run(["fallocate", "--punch-hole", "--offset", str(kept), "--length",
                                str(status.st_size - kept), segment], check=True)


def read_one(leat: Leat, shard: str, **position: str) -> float:
    """Returns the milliseconds of the call."""
    reply, _ = leat.call("GetShardIterator", StreamName="many", ShardId=shard, **position)
    reply, seconds = leat.call("GetRecords", ShardIterator=reply["ShardIterator"], Limit=1)
    assert len(reply["Records"]) == 1, reply
    return 1_000 * seconds


PARTS = {"consumers": consumers, "shards": shards, "records": records}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("parts", nargs="*", metavar="PART", help=", ".join(PARTS))
    parser.add_argument("--scale", type=float, default=1, help="measure this fraction of the sizes, to try the program")
    options = parser.parse_args()
    if unknown := set(options.parts) - set(PARTS):
        parser.error(f"unknown parts: {', '.join(unknown)}")
    try:
        for part in options.parts or PARTS:
            PARTS[part](options.scale)
    finally:
        shutil.rmtree(DATA, ignore_errors=True)


if __name__ == "__main__":
    main()
