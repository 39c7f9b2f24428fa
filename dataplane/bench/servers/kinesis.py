"""The servers of the Kinesis API: Leat as one process and on Kubernetes, and kinesalite. `leat bench` is the client."""

import contextlib
import json
import os
from pathlib import Path
from typing import Any, NamedTuple

from .harness import DATA, ROOT, WORK, Command, Load, Result, Shape, free_ports, measure, run, running

LEAT = ROOT / "target/release/leat"
STREAM = "peers"
SINGLE_WRITES = 5_000
PACED_BYTES_PER_SECOND = 10_000_000
PACED_SECONDS = 20


class Cluster(NamedTuple):
    """An installation of Leat. The access key is in the environment, and belongs to the namespace."""

    endpoint: str
    namespace: str


def bench(endpoint: str, records: int, *options: str) -> dict[str, Any]:
    command = ["bench", "--json", "--repeat", f"--endpoint={endpoint}", f"--stream={STREAM}", f"--records={records}"]
    outcome: dict[str, Any] = json.loads(run(LEAT, *command, *options))
    if outcome["retried_records"]:
        print(f"{outcome['retried_records']} records were sent again")
    return outcome


def measure_stream(endpoint: str, processes: list[int], load: Load) -> Result:
    shape = load.shape
    calls = "--put-record" if shape.batch_records == 1 else f"--batch={shape.batch_records}"
    options = [f"--connections={shape.batches_in_flight}", f"--size={shape.record_bytes}", calls]

    def write(records: int) -> float:
        return float(bench(endpoint, records, *options)["megabytes_per_second"])

    result = measure(processes, load, write)
    if shape.has_cloud_disk:
        rate = PACED_BYTES_PER_SECOND // shape.record_bytes
        timed = bench(endpoint, min(rate * PACED_SECONDS, load.measured), *options, f"--rate={rate}")
    else:
        timed = bench(endpoint, min(SINGLE_WRITES, load.measured // 100), "--put-record", "--connections=1")
    return result._replace(p99_milliseconds=timed["put_records_milliseconds"]["p99"])


def measure_process(port: int, command: Command, load: Load) -> Result:
    with running({port: command}, load.shape.has_cloud_disk) as processes:
        endpoint = f"http://127.0.0.1:{port}"
        bench(endpoint, 1, "--create", "--keep", f"--shards={load.shape.shards}")
        return measure_stream(endpoint, processes, load)


def standalone_command(port: int, verifies: bool = True, program: Path = LEAT, data: Path = DATA / "leat") -> Command:
    command = [str(program), "standalone", f"--data-dir={data}", f"--listen=127.0.0.1:{port}"]
    if verifies:
        entries = (f"{name.lower()} = {os.environ[name]}\n" for name in ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"])
        (DATA / "credentials").write_text("[default]\n" + "".join(entries))
        command.append(f"--credentials-file={DATA / 'credentials'}")
    return command


def standalone(load: Load, verifies: bool, program: Path = LEAT) -> Result:
    [port] = free_ports(1)
    return measure_process(port, standalone_command(port, verifies, program), load)


def local_pods() -> list[int]:
    """The processes of the gateways and stream pods that run on this machine."""
    processes = []
    for file in Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            program, role, *_ = file.read_bytes().split(b"\0") + [b""]
            if program.endswith(b"leat") and role in (b"gateway", b"stream"):
                processes.append(int(file.parent.name))
    return processes


def kubernetes(load: Load, cluster: Cluster, copies: int) -> Result:
    kubectl = [os.environ.get("KUBECTL", "kubectl"), f"--namespace={cluster.namespace}"]
    spec = {"shardCount": load.shape.shards, "shardsPerPod": load.shape.shards, "replicas": copies}
    stream = {"apiVersion": "leat.dev/v1alpha1", "kind": "Stream", "metadata": {"name": STREAM}, "spec": spec}
    run(*kubectl, "create", "--filename=-", stdin=json.dumps(stream))
    try:
        for field, value in [("phase", "ACTIVE"), ("workingReplicas", f"{copies}/{copies}")]:
            run(*kubectl, "wait", f"stream/{STREAM}", f"--for=jsonpath={{.status.{field}}}={value}", "--timeout=5m")
        return measure_stream(cluster.endpoint, local_pods(), load)
    finally:
        run(*kubectl, "delete", f"stream/{STREAM}", "--cascade=foreground", "--timeout=5m")


def kinesalite(load: Load) -> Result:
    program = WORK / "node_modules/kinesalite/cli.js"
    if not program.exists():
        run("npm", "install", "--silent", "--no-audit", "--no-fund", "--prefix", WORK, "kinesalite@3.3.3")
    [port] = free_ports(1)
    command = ["node", str(program), f"--port={port}", f"--path={DATA / 'leveldb'}", "--createStreamMs=10"]
    # kinesalite has one thread, so more connections would only wait.
    return measure_process(port, command, load._replace(shape=Shape(batches_in_flight=2)))
