"""Starts `leat standalone`: the four services of Amazon Kinesis on this machine."""

import os
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Union

PROGRAM = Path(__file__).parent / "bin" / "leat"


@dataclass(frozen=True)
class Server:
    """A running server. It accepts any credentials."""

    endpoint: str
    """For example, http://127.0.0.1:40321."""

    @property
    def client_options(self) -> dict[str, str]:
        """The arguments for boto3: `boto3.client("kinesis", **server.client_options)`."""
        return {
            "endpoint_url": self.endpoint,
            "region_name": "us-east-1",
            "aws_access_key_id": "any",
            "aws_secret_access_key": "any",
        }

    @property
    def environment(self) -> dict[str, str]:
        """The environment variables for programs that create their own AWS clients."""
        return {
            "AWS_ENDPOINT_URL_KINESIS": self.endpoint,
            "AWS_ENDPOINT_URL_FIREHOSE": self.endpoint,
            "AWS_REGION": "us-east-1",
            "AWS_DEFAULT_REGION": "us-east-1",
            "AWS_ACCESS_KEY_ID": "any",
            "AWS_SECRET_ACCESS_KEY": "any",
        }


@contextmanager
def standalone(
    *options: str, data_dir: Union[str, Path, None] = None, start_seconds_max: float = 30
) -> Iterator[Server]:
    """Runs `leat standalone` with additional options on a free port.

    Without `data_dir`, the records are deleted at the end.
    """
    with tempfile.TemporaryDirectory(prefix="leat-") as temporary:
        log = Path(temporary) / "log"
        command = [PROGRAM, "standalone", "--listen", "127.0.0.1:0", "--data-dir", data_dir or f"{temporary}/data"]
        # The log line with the port has the level `info`, which the caller's RUST_LOG may exclude.
        environment = {**os.environ, "RUST_LOG": "info"}
        with log.open("wb") as output:
            process = subprocess.Popen([*command, *options], stderr=output, env=environment)
        try:
            yield Server(_wait_for_endpoint(process, log, time.monotonic() + start_seconds_max))
        finally:
            process.terminate()
            process.wait()


def _wait_for_endpoint(process: subprocess.Popen, log: Path, deadline: float) -> str:
    while True:
        has_ended = process.poll() is not None
        text = log.read_text(errors="replace")
        if serving := re.search(r"serving Kinesis .* on (https?://\S+) ", text):
            return serving[1]
        if has_ended or deadline < time.monotonic():
            raise RuntimeError(f"leat did not start:\n{text}")
        time.sleep(0.01)


def main() -> None:
    """The command `leat`."""
    os.execv(PROGRAM, [PROGRAM, *sys.argv[1:]])
