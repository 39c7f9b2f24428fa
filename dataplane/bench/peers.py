#!/usr/bin/env python3
"""Compares the throughput of PutRecords with other servers and with the disk: 500 records of 1 KiB, 4 shards.

    cargo build --release -p dataplane -p bench && dataplane/bench/peers.py [ROUNDS] [NAME ...]

The names, by default all of them:

- leat: `leat bench` writes to a new stream. Nothing expires, so the log grows and reuses no file. The client does not
  sign the bodies: it shares the processors with the server, and the clients of Kafka and NATS sign nothing either.
- leat-verified: the same with --credentials-file. Leat verifies the signature of each request, and the client signs all of it.
- disk: fio writes blocks of 512 KiB with O_DIRECT and O_DSYNC to 4 new files, whose space is allocated but not yet
  written. Needs fio.
- loopback: the limit on shared processors. A server of `bench` only receives bodies of the same size and writes them
  durably.
- kinesalite: `leat bench` writes to it as to Leat. Needs npm.
- kafka: ProducerPerformance writes batches of the same size to 4 partitions, with acks=all and no flush. Needs mvn and
  java.
- nats: `nats/main.go` writes batches of 500 messages to 4 JetStream streams in files, with the default sync interval:
  no sync before an acknowledgement. Needs go and nats-server; the one that comes first in PATH runs.

The results for Kafka and NATS are not a fair comparison: both start cold and get fewer records than Leat.

With --baseline PROGRAM, another build of leat runs too, as baseline and baseline-verified.

Every round measures all of them, one after the other, on an empty directory of the disk of target/. The order is
reversed in every second round, so that a drift of the machine favours none. A ratio is the median of the ratios of the
rounds. Processor time is that of the server alone, without the client.
"""

import argparse
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import statistics
import subprocess
import time
from collections.abc import Callable
from typing import NamedTuple

ROOT = pathlib.Path(__file__).resolve().parents[2]
WORK = ROOT / "target/peers"
DATA = WORK / "data"
LEAT = ROOT / "target/release/leat"
RECORD_BYTES = 1024
# Leat must not request credentials from the metadata service of a cloud.
ENVIRONMENT = os.environ | {"AWS_ACCESS_KEY_ID": "any", "AWS_SECRET_ACCESS_KEY": "any", "AWS_REGION": "us-east-1",
                            "AWS_METADATA_ENDPOINT": "http://127.0.0.1:1"}


class Result(NamedTuple):
    megabytes_per_second: float
    server_milliseconds_per_megabyte: float | None = None


def run(*command: str | pathlib.Path, **more) -> str:
    return subprocess.run(command, check=True, text=True, stdout=subprocess.PIPE, env=ENVIRONMENT, **more).stdout


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


class Server:
    """A server process that runs until the end of a with block."""

    def __init__(self, port: int, *command: str | pathlib.Path):
        self.process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, env=ENVIRONMENT)
        deadline = time.monotonic() + 60
        while socket.socket().connect_ex(("127.0.0.1", port)) != 0:
            assert time.monotonic() < deadline and self.process.poll() is None, command
            time.sleep(0.1)

    def __enter__(self) -> "Server":
        return self

    def __exit__(self, *_) -> None:
        self.process.send_signal(signal.SIGTERM)
        self.process.wait(30)

    def processor_seconds(self) -> float:
        """User and system time of all threads."""
        fields = pathlib.Path(f"/proc/{self.process.pid}/stat").read_text().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def measure(self, records: int, load: Callable[[], float]) -> Result:
        """Runs the load, which writes the records and returns megabytes per second."""
        before = self.processor_seconds()
        rate = load()
        used = self.processor_seconds() - before
        return Result(rate, 1_000 * used / (records * RECORD_BYTES / 1e6))


def leat_bench(port: int, records: int, connections: int, *arguments: str) -> float:
    output = run(LEAT, "bench", "--endpoint", f"http://127.0.0.1:{port}", "--create", "--keep", "--shards", "4",
                 "--json", "--records", str(records), "--connections", str(connections), *arguments)
    return json.loads(output)["megabytes_per_second"]


def leat(scale: float, credentials: pathlib.Path | None = None, program: pathlib.Path = LEAT) -> Result:
    port, records = free_port(), int(4_000_000 * scale)
    server_arguments = ["--credentials-file", credentials] if credentials else []
    client_arguments = [] if credentials else ["--unsigned-body"]
    with Server(port, program, "standalone", "--data-dir", DATA / "leat", "--listen", f"127.0.0.1:{port}",
                *server_arguments) as server:
        return server.measure(records, lambda: leat_bench(port, records, 16, *client_arguments))


def leat_verified(scale: float, program: pathlib.Path = LEAT) -> Result:
    credentials = DATA / "credentials"
    credentials.write_text("[default]\naws_access_key_id = any\naws_secret_access_key = any\n")
    return leat(scale, credentials, program)


def disk(scale: float) -> Result:
    mebibytes = max(1, int(1_024 * scale))
    output = run("fio", "--name=new", f"--directory={DATA}", "--rw=write", "--bs=512k", "--numjobs=4",
                 f"--size={mebibytes}m", "--ioengine=psync", "--direct=1", "--sync=dsync", "--fallocate=native",
                 "--group_reporting", "--output-format=json")
    # fio can print other messages before its report.
    return Result(json.loads(output[output.index("{"):])["jobs"][0]["write"]["bw_bytes"] / 1e6)


def loopback(_scale: float) -> Result:
    output = run(LEAT.with_name("bench"), "--dir", DATA, "loopback")
    return Result(float(output.split()[-2]))


def install_kinesalite() -> None:
    if not (WORK / "node_modules/kinesalite").exists():
        run("npm", "install", "--silent", "--no-audit", "--no-fund", "--prefix", WORK, "kinesalite@3.3.3")


def kinesalite(scale: float) -> Result:
    port, records = free_port(), int(60_000 * scale)
    with Server(port, "node", WORK / "node_modules/kinesalite/cli.js", "--port", str(port), "--path", DATA / "leveldb",
                "--createStreamMs", "10", "--deleteStreamMs", "10", "--shardLimit", "10") as server:
        # kinesalite has one thread, so more connections would only wait.
        return server.measure(records, lambda: leat_bench(port, records, 2, "--unsigned-body"))


def install_kafka() -> None:
    if (WORK / "kafka").exists():
        return
    project = "".join(
        f"<dependency><groupId>{group}</groupId><artifactId>{name}</artifactId><version>{version}</version>"
        "</dependency>" for group, name, version in [("org.apache.kafka", "kafka_2.13", "4.3.1"),
                                                     ("org.apache.kafka", "kafka-tools", "4.3.1"),
                                                     ("org.slf4j", "slf4j-simple", "1.7.36")])
    (WORK / "pom.xml").write_text(
        '<project xmlns="http://maven.apache.org/POM/4.0.0"><modelVersion>4.0.0</modelVersion><groupId>x</groupId>'
        f"<artifactId>x</artifactId><version>1</version><dependencies>{project}</dependencies></project>")
    run("mvn", "-q", "-B", "-f", WORK / "pom.xml", "dependency:copy-dependencies", f"-DoutputDirectory={WORK}/kafka")


def kafka(scale: float) -> Result:
    port, records, settings = free_port(), int(400_000 * scale), DATA / "server.properties"
    controller = free_port()
    settings.write_text(
        f"process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=1@127.0.0.1:{controller}\n"
        f"listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}\n"
        f"advertised.listeners=PLAINTEXT://127.0.0.1:{port}\ncontroller.listener.names=CONTROLLER\n"
        f"log.dirs={DATA}/logs\noffsets.topic.replication.factor=1\n")
    java = ["java", "-Xmx512m", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "-cp", f"{WORK}/kafka/*"]
    cluster = run(*java, "kafka.tools.StorageTool", "random-uuid").split()[-1]
    run(*java, "kafka.tools.StorageTool", "format", "-t", cluster, "-c", settings)

    def load() -> float:
        output = run(*java, "org.apache.kafka.tools.ProducerPerformance", "--topic", "bench", "--num-records",
                     str(records), "--record-size", str(RECORD_BYTES), "--throughput", "-1", "--producer-props",
                     f"bootstrap.servers=127.0.0.1:{port}", "acks=all", "batch.size=512000", "linger.ms=5")
        # Kafka reports mebibytes as MB. leat bench reports megabytes.
        return float(re.findall(r"([\d.]+) records/sec", output)[-1]) * RECORD_BYTES / 1e6

    with Server(port, *java, "kafka.Kafka", settings) as server:
        run(*java, "org.apache.kafka.tools.TopicCommand", "--bootstrap-server", f"127.0.0.1:{port}", "--create",
            "--topic", "bench", "--partitions", "4")
        return server.measure(records, load)


def install_nats() -> None:
    # Debian installs the server there, and users do not have it in their PATH.
    os.environ["PATH"] += ":/usr/sbin"
    print(run("nats-server", "--version").strip())
    run("go", "build", "-o", WORK / "nats-client", ".", cwd=ROOT / "dataplane/bench/nats")


def nats(scale: float) -> Result:
    port, records = free_port(), int(1_000_000 * scale)
    with Server(port, "nats-server", "--addr", "127.0.0.1", "--port", str(port), "--jetstream", "--store_dir",
                DATA) as server:
        client = [WORK / "nats-client", f"nats://127.0.0.1:{port}", str(records)]
        return server.measure(records, lambda: float(run(*client)))


MEASUREMENTS: dict[str, Callable[[float], Result]] = {
    "leat": leat, "leat-verified": leat_verified, "disk": disk, "loopback": loopback, "kinesalite": kinesalite,
    "kafka": kafka, "nats": nats}
INSTALLATIONS = {"kinesalite": install_kinesalite, "kafka": install_kafka, "nats": install_nats}


def compare(ours: str, theirs: str, results: dict[str, list[Result]]) -> None:
    rounds = list(zip(results[ours], results[theirs]))
    speed = statistics.median(our.megabytes_per_second / their.megabytes_per_second for our, their in rounds)
    times = [(our.server_milliseconds_per_megabyte, their.server_milliseconds_per_megabyte) for our, their in rounds]
    shares = [our / their for our, their in times if our and their]
    processor = f", with {statistics.median(shares):.2f} of its processor time" if shares else ""
    print(f"{ours} writes {speed:.2f} times as fast as {theirs}{processor}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("rounds", nargs="?", type=int, default=3, metavar="ROUNDS")
    parser.add_argument("names", nargs="*", metavar="NAME")
    parser.add_argument("--scale", type=float, default=1, help="write this fraction of the records, to try the program")
    parser.add_argument("--baseline", type=pathlib.Path, metavar="PROGRAM", help="another build of leat to compare with")
    options = parser.parse_args()
    if options.baseline:
        MEASUREMENTS["baseline"] = lambda scale: leat(scale, program=options.baseline)
        MEASUREMENTS["baseline-verified"] = lambda scale: leat_verified(scale, options.baseline)
    names = options.names or list(MEASUREMENTS)
    if unknown := set(names) - set(MEASUREMENTS):
        parser.error(f"unknown names: {', '.join(unknown)}")
    assert LEAT.exists(), "cargo build --release -p dataplane -p bench"

    WORK.mkdir(parents=True, exist_ok=True)
    for name in names:
        INSTALLATIONS.get(name, lambda: None)()
    results: dict[str, list[Result]] = {name: [] for name in names}
    for number in range(options.rounds):
        for name in reversed(names) if number % 2 else names:
            shutil.rmtree(DATA, ignore_errors=True)
            DATA.mkdir()
            # Otherwise the disk would still write what the last server left in the page cache.
            os.sync()
            results[name].append(MEASUREMENTS[name](options.scale))
            rate, used = results[name][-1]
            processor = "" if used is None else f"   {used:6.2f} ms of the server's processor time for each MB"
            print(f"{name:<17} {rate:7.1f} MB/s{processor}", flush=True)
    shutil.rmtree(DATA)
    for name in names:
        if "leat" in names and name != "leat":
            compare("leat-verified" if name == "baseline-verified" and "leat-verified" in names else "leat", name, results)


main()
