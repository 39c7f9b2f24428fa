"""`leat standalone` for the benchmarks of SQL applications, with a client that is fast enough to load millions of records."""

import base64
import http.client
import itertools
import json
import os
import re
import socket
import subprocess
import time
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[3]
LEAT = Path(os.environ.get("LEAT", ROOT / "target/release/leat"))
WORK = ROOT / "target/sql-bench"
ANALYTICS = "KinesisAnalytics_20180523"
SHARDS = 2
# Their hashes are in the first and in the second half.
KEYS = [b"a", b"b"]
WAIT_SECONDS_MAX = 300


def stream(name: str, **spec: object) -> dict[str, Any]:
    return {"apiVersion": "leat.dev/v1alpha1", "kind": "Stream", "metadata": {"name": name},
            "spec": {"shardCount": SHARDS, **spec}}


def application(name: str, sql: dict[str, Any], **spec: object) -> dict[str, Any]:
    return {"apiVersion": "leat.dev/v1alpha1", "kind": "AnalyticsApp", "metadata": {"name": name},
            "spec": {"runtime": "SQL", "sql": sql, **spec}}


def kinesis_options(name: str) -> str:
    return f"'connector' = 'kinesis', 'stream' = '{name}', 'scan.stream.initpos' = 'TRIM_HORIZON'"


def peak_mebibytes(status: str) -> float:
    """The largest resident memory in the text of /proc/PID/status."""
    return int(status.split("VmHWM:")[1].split()[0]) / 1024


def batches(records: Iterable[bytes], count: int = 500) -> Iterator[list[bytes]]:
    rest = iter(records)
    return iter(lambda: list(itertools.islice(rest, count)), [])


def wait(is_done: Callable[[], bool]) -> None:
    deadline = time.monotonic() + WAIT_SECONDS_MAX
    while not is_done():
        assert time.monotonic() < deadline, f"see {WORK}/leat.log"
        time.sleep(0.01)


class Leat:
    """A server with these resources, which is killed at the end of a with block."""

    def __init__(self, resources: list[dict[str, Any]], *arguments: str, environment: dict[str, str] | None = None) -> None:
        with socket.socket() as probe:
            probe.bind(("127.0.0.1", 0))
            port = probe.getsockname()[1]
        (WORK / "manifest.yaml").write_text("\n---\n".join(map(json.dumps, resources)))
        command: list[str | Path] = [LEAT, "standalone", "--data-dir", WORK / "data", "--listen", f"127.0.0.1:{port}", "-f", WORK / "manifest.yaml"]
        self.started = time.monotonic()
        with (WORK / "leat.log").open("w") as log:
            self.process = subprocess.Popen([*command, *arguments], stdout=log, stderr=log, env=os.environ | (environment or {}))
        self.connection = http.client.HTTPConnection("127.0.0.1", port)
        wait(self.is_listening)

    def __enter__(self) -> "Leat":
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()

    def is_listening(self) -> bool:
        assert self.process.poll() is None, (WORK / "leat.log").read_text()
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.connection.port)) == 0

    def call(self, target: str, body: bytes | dict[str, Any]) -> bytes:
        # A server without a credentials file accepts any signature.
        service, target = ("kinesisanalytics", target) if "." in target else ("kinesis", f"Kinesis_20131202.{target}")
        headers = {"X-Amz-Target": target, "Content-Type": "application/x-amz-json-1.1", "X-Amz-Date": "20240101T000000Z",
                   "Authorization": f"AWS4-HMAC-SHA256 Credential=any/20240101/us-east-1/{service}/aws4_request, "
                                    f"SignedHeaders=host;x-amz-date, Signature={'0' * 64}"}
        self.connection.request("POST", "/", body if isinstance(body, bytes) else json.dumps(body).encode(), headers)
        response = self.connection.getresponse()
        text = response.read()
        assert response.status == 200, text
        return text

    def put(self, name: str, records: list[bytes]) -> None:
        """Puts records into the shards in turn."""
        entries = [b'{"PartitionKey":"%s","Data":"%s"}' % (key, base64.b64encode(data))
                   for key, data in zip(itertools.cycle(KEYS), records)]
        reply = self.call("PutRecords", b'{"StreamName":"%s","Records":[%s]}' % (name.encode(), b",".join(entries)))
        assert b"ErrorCode" not in reply, reply[:500]

    def metric(self, name: str) -> float:
        """A metric of the server, or of its only application."""
        self.connection.request("GET", "/metrics")
        found = re.search(rf"^leat_{name}(?:_total)?(?:{{.*}})? (.*)$", self.connection.getresponse().read().decode(), re.MULTILINE)
        return float(found[1]) if found else 0

    def wait_for(self, metric: str, count: float) -> float:
        """Returns the seconds from the start of the process until the metric has reached a count."""
        wait(lambda: count <= self.metric(metric))
        return time.monotonic() - self.started

    def peak_mebibytes(self) -> float:
        return peak_mebibytes(Path(f"/proc/{self.process.pid}/status").read_text())

    def delete_application(self, name: str) -> None:
        detail = json.loads(self.call(f"{ANALYTICS}.DescribeApplication", {"ApplicationName": name}))
        created = detail["ApplicationDetail"]["CreateTimestamp"]
        self.call(f"{ANALYTICS}.DeleteApplication", {"ApplicationName": name, "CreateTimestamp": created})
        wait(lambda: not any((WORK / "data/analytics").iterdir()))

    def delete_stream(self, name: str) -> None:
        self.call("DeleteStream", {"StreamName": name})
        wait(lambda: name not in json.loads(self.call("ListStreams", {}))["StreamNames"])
