"""`leat standalone` with one stream of small records, and a client in Go that writes and reads them."""

import base64
import contextlib
import json
import os
import shutil
import subprocess
import time
import urllib.request
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from datasets import flights

from .harness import DATA, ROOT, WORK, free_ports, is_listening, prepare_work, processor_seconds, run
from .kinesis import standalone_command

CLIENT = WORK / "records"
RECORD_BYTES = 300
CONNECTIONS = 16
MIB = 1 << 20


class Traffic(NamedTuple):
    shards: int
    records_per_request: int

    @staticmethod
    def parse(text: str) -> Traffic:
        return Traffic(*map(int, text.split("x")))

    def __str__(self) -> str:
        return f"{self.shards:2} shards, {self.records_per_request:3} records in a request"

    def requests(self, megabytes: float) -> int:
        return round(megabytes * 1e6 / RECORD_BYTES / self.records_per_request)


class Server:
    """`leat standalone` with one stream."""

    def __init__(self, traffic: Traffic, content: str, fields: dict[str, object], flags: Sequence[str]) -> None:
        [self.port] = free_ports(1)
        self.traffic, self.content, self.directory = traffic, content, DATA / str(self.port)
        self.endpoint = f"http://127.0.0.1:{self.port}"
        encryption = {"encryption": {"keyId": "alias/aws/kinesis"}} if content == "encrypted" else {}
        spec = {"shardCount": traffic.shards, **encryption, **fields}
        stream = {"apiVersion": "leat.dev/v1alpha1", "kind": "Stream", "metadata": {"name": "records"}, "spec": spec}
        manifest = self.directory.with_suffix(".yaml")
        manifest.write_text(json.dumps(stream))
        self.command = [*standalone_command(self.port, data=self.directory), f"--filename={manifest}", *flags]

    def start(self) -> float:
        """Returns the milliseconds until all shards are open."""
        started = time.monotonic()
        with self.directory.with_suffix(".log").open("a") as log:
            self.process = subprocess.Popen(self.command, stderr=log)
        while not is_listening(self.port) or self.metric("leat_shard_open") < self.traffic.shards:
            if self.process.poll() is not None:
                raise SystemExit(f"leat did not start: see {log.name}")
            time.sleep(0.002)
        return 1_000 * (time.monotonic() - started)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def metric(self, name: str) -> float:
        with urllib.request.urlopen(f"{self.endpoint}/metrics") as response:
            lines = response.read().decode().splitlines()
        return sum(float(line.split()[1]) for line in lines if line.startswith(f"{name} "))

    def client(self, *arguments: object) -> dict[str, float]:
        return dict(json.loads(run(CLIENT, self.endpoint, *map(str, arguments))))

    def write(self, requests: int, connections: int = 1, rate: int = 0) -> dict[str, float]:
        file = DATA / ("random" if self.content == "random" else "flights")
        return self.client("write", file, self.traffic.records_per_request, connections, requests, rate)

    def disk_bytes(self) -> int:
        # du fails if a file is deleted while it counts.
        return int(subprocess.run(["du", "-sB1", self.directory], capture_output=True).stdout.split()[0])

    def memory_mib(self) -> float:
        return int(Path(f"/proc/{self.process.pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGESIZE") / MIB

    def wait_until_idle(self) -> float:
        """Returns the seconds for which the server went on working."""
        started = time.monotonic()
        while True:
            waited, before = time.monotonic() - started, processor_seconds([self.process.pid])
            time.sleep(0.5)
            if processor_seconds([self.process.pid]) - before < 0.015:
                return waited


@contextlib.contextmanager
def serving(
    traffic: Traffic, content: str = "flights", fields: dict[str, object] | None = None, flags: Sequence[str] = ()
) -> Iterator[Server]:
    server = Server(traffic, content, fields or {}, flags)
    server.start()
    try:
        server.wait_until_idle()
        yield server
    finally:
        server.kill()
        shutil.rmtree(server.directory)


def alternating(servers: list[Server], rounds: int) -> list[Server]:
    return [server for number in range(rounds) for server in (reversed(servers) if number % 2 else servers)]


def prepare_records() -> None:
    """Builds the client, and writes the files with the flights and with random bytes."""
    prepare_work()
    run("go", "build", "-C", ROOT / "dataplane/bench/clients", "-o", CLIENT, "./records")
    records = list(dict.fromkeys(flights()))
    (DATA / "flights").write_bytes(b"\n".join(map(base64.b64encode, records)))
    (DATA / "random").write_bytes(b"\n".join(base64.b64encode(os.urandom(len(it))) for it in records))
