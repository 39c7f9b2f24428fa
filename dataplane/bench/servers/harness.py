"""Starts servers, warms them up, and measures their throughput and processor time."""

import contextlib
import os
import shutil
import socket
import subprocess
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from .cloud_disk import cloud_disk

ROOT = Path(__file__).resolve().parents[3]
WORK = ROOT / "target/peers"
# Empty at the start of each measurement.
DATA = WORK / "data"
# A batch of 500 records for each of 4 clients.
RECORDS_STEP = 2_000

Command = Sequence[str | Path]


class Shape(NamedTuple):
    shards: int = 4
    record_bytes: int = 1024
    batches_in_flight: int = 32
    # With 1, Leat's client calls PutRecord.
    batch_records: int = 500
    has_cloud_disk: bool = False


class Load(NamedTuple):
    """The numbers of records, and how they are written."""

    warm_up: int
    measured: int
    shape: Shape = Shape()

    def times(self, factor: float) -> Load:
        warm_up, measured = (max(1, round(records * factor / RECORDS_STEP)) * RECORDS_STEP for records in self[:2])
        return Load(warm_up, measured, self.shape)


class Result(NamedTuple):
    megabytes_per_second: float
    server_milliseconds_per_megabyte: float | None = None
    p99_milliseconds: float | None = None


def prepare_work() -> None:
    """Empties the directory for data, and sets the access key for servers and clients."""
    # Leat must not request credentials from the metadata service of a cloud.
    os.environ.update(AWS_ACCESS_KEY_ID="any", AWS_SECRET_ACCESS_KEY="any", AWS_METADATA_ENDPOINT="http://127.0.0.1:1")
    shutil.rmtree(DATA, ignore_errors=True)
    DATA.mkdir(parents=True)


def run(*command: str | Path, stdin: str = "") -> str:
    return subprocess.run(command, check=True, text=True, input=stdin, stdout=subprocess.PIPE).stdout


def free_ports(count: int) -> list[int]:
    with contextlib.ExitStack() as stack:
        return [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(count)]


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@contextlib.contextmanager
def running(commands: dict[int, Command], has_cloud_disk: bool = False) -> Iterator[list[int]]:
    """Runs the command of each port, and yields the ids of the processes once all of them listen."""
    with (WORK / "servers.log").open("w") as log:
        processes = [subprocess.Popen(command, stdout=log, stderr=log) for command in commands.values()]
    try:
        deadline = time.monotonic() + 120
        while not all(map(is_listening, commands)):
            if deadline < time.monotonic() or any(process.poll() is not None for process in processes):
                raise SystemExit(f"a server did not start: see {log.name}")
            time.sleep(0.1)
        ids = [process.pid for process in processes]
        with cloud_disk(DATA, ids) if has_cloud_disk else contextlib.nullcontext():
            yield ids
    finally:
        # A graceful stop would write data that is deleted next.
        for process in processes:
            process.kill()
            process.wait()


def processor_seconds(processes: Iterable[int]) -> float:
    """User and system time of all threads."""
    statistics = (Path(f"/proc/{process}/stat").read_text().rsplit(")", 1)[1].split() for process in processes)
    return sum(int(fields[11]) + int(fields[12]) for fields in statistics) / os.sysconf("SC_CLK_TCK")


def measure(processes: list[int], load: Load, write: Callable[[int], float]) -> Result:
    """`write` writes a number of records, and returns megabytes per second."""
    write(load.warm_up)
    # Otherwise a server that does not flush would still be writing the warm-up.
    os.sync()
    before = processor_seconds(processes)
    rate = write(load.measured)
    milliseconds = 1_000 * (processor_seconds(processes) - before)
    return Result(rate, milliseconds / (load.measured * load.shape.record_bytes / 1e6) if processes else None)


def go_client(server: str, port: int, copies: int, shape: Shape) -> Callable[[int], float]:
    program = WORK / "clients"
    run("go", "build", "-C", ROOT / "dataplane/bench/clients", "-o", program, ".")
    sizes = [shape.shards, shape.record_bytes, shape.batches_in_flight, shape.batch_records]
    return lambda records: float(run(program, server, f"127.0.0.1:{port}", *map(str, [copies, records, *sizes])))
