"""Parts of the tests of consumer libraries: Java processes, and a writer that continues while the server restarts."""

import contextlib
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

import boto3
import botocore.exceptions

kinesis = boto3.client("kinesis")
processes: list[subprocess.Popen[str]] = []
logs = tempfile.TemporaryDirectory()


def java(classpath: str, *args: str, options: Sequence[str] = (), **more: Any) -> subprocess.Popen[str]:
    # The processes run for a minute, so the optimising compiler and checks of bytecode would take most of their time.
    command = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-PrintWarnings", "-XX:+UnlockDiagnosticVMOptions",
               "-XX:-BytecodeVerificationRemote", "-Xmx512m", "--sun-misc-unsafe-memory-access=allow",
               *options, "-cp", classpath, *args]
    process = subprocess.Popen(command, text=True, **more)
    processes.append(process)
    return process


class Consumer:
    """A Java process that reads a stream, and the words of each line that it has printed."""

    def __init__(self, name: str, project: pathlib.Path, *args: str, options: Sequence[str] = (), **environment: str):
        self.log = pathlib.Path(logs.name, name)
        with self.log.open("w") as log:
            self.process = java(f"{project}/target/classes:{project}/target/lib/*", *args,
                                options=["-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", *options],
                                stdout=subprocess.PIPE, stderr=log, env=os.environ | environment)
        self.lines: list[list[str]] = []
        threading.Thread(target=self.read, daemon=True).start()

    def read(self) -> None:
        for line in self.process.stdout:
            self.lines.append(line.split())


def wait(seconds: float, what: str, holds: Callable[[], object], details: Callable[[], object] = lambda: "") -> None:
    deadline = time.monotonic() + seconds
    while not holds():
        assert time.monotonic() < deadline, f"waited {seconds} s for {what} {details()}"
        time.sleep(1)


def put_until(stop: threading.Event, stream: str, acknowledged: dict[tuple[str, str], str], pause: float = 0.05) -> None:
    """Puts numbered records until `stop` is set. Adds the stored ones to `acknowledged`: the data of each shard and
    sequence number."""
    number = 0
    while not stop.is_set():
        texts = [f"k{n % 50}:{n}" for n in range(number, number + 50)]
        number += 50
        records = [{"Data": text.encode(), "PartitionKey": text.split(":")[0]} for text in texts]
        try:
            stored = kinesis.put_records(StreamName=stream, Records=records)["Records"]
        except (botocore.exceptions.ConnectionError, botocore.exceptions.HTTPClientError):
            # The server restarts.
            continue
        for record, text in zip(stored, texts):
            if "SequenceNumber" in record:
                acknowledged[record["ShardId"], record["SequenceNumber"]] = text
        time.sleep(pause)


def restart_server() -> None:
    """Asks the test that runs this script to kill the server and start it again."""
    print("restart", flush=True)
    assert input() == "restarted"


@contextlib.contextmanager
def cleanup() -> Iterator[None]:
    """Ends all Java processes. After an error, it prints the last lines of their logs."""
    try:
        yield
    except BaseException:
        for log in pathlib.Path(logs.name).iterdir():
            print(f"--- {log.name}", *log.read_text().splitlines()[-30:], sep="\n", file=sys.stderr)
        raise
    finally:
        for process in processes:
            process.kill()
            process.wait()
