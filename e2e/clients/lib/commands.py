"""Runs the commands of the program in the variable LEAT."""

import json
import os
import re
import subprocess
import time
from collections.abc import Callable


def leat(*args: str, stdin: bytes = b"") -> subprocess.CompletedProcess[bytes]:
    done = subprocess.run([os.environ["LEAT"], *args], input=stdin, capture_output=True, timeout=60, check=False)
    assert done.returncode == 0, f"{args}: {done.stderr.decode()}"
    return done


def query(sql: str, *options: str) -> tuple[list[tuple[object, ...]], int]:
    """Returns the rows of all stored records, and the number of skipped records."""
    done = leat("sql", "query", "--no-follow", *options, sql)
    counts = re.findall(rb"skipped (\d+) record", done.stderr)
    return [tuple(json.loads(line).values()) for line in done.stdout.splitlines()], int(counts[-1]) if counts else 0


def apply(kind: str, name: str, spec: dict[str, object]) -> None:
    manifest = {"apiVersion": "leat.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec}
    leat("apply", "-f", "-", stdin=json.dumps(manifest).encode())


def wait_for(read: Callable[[], object], want: object) -> None:
    deadline = time.monotonic() + 60
    while (found := read()) != want:
        assert time.monotonic() < deadline, f"{str(found)[:500]} instead of {str(want)[:500]}"
        time.sleep(0.2)
