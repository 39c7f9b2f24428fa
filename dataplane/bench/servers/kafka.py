"""Apache Kafka with acks=all. Each broker is a controller too."""

import contextlib
from collections.abc import Iterator
from pathlib import Path

from .harness import DATA, WORK, Command, Load, Result, free_ports, go_client, measure, run, running

VERSION = "4.3.1"
LIBRARIES = WORK / f"kafka-{VERSION}"
JAVA = ["java", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "-cp", f"{LIBRARIES}/*"]
# The options of Kafka's start script.
BROKER_OPTIONS = [
    "-Xms1g",
    "-Xmx1g",
    "-XX:+UseG1GC",
    "-XX:MaxGCPauseMillis=20",
    "-XX:InitiatingHeapOccupancyPercent=35",
    "-XX:+ExplicitGCInvokesConcurrent",
    "-XX:MaxInlineLevel=15",
]
CLUSTER_ID = "bGVhdC1iZW5jaG1hcmstMQ"


def install() -> None:
    if LIBRARIES.exists():
        return
    artifacts = [("org.apache.kafka", "kafka_2.13", VERSION), ("org.slf4j", "slf4j-simple", "1.7.36")]
    dependencies = "".join(
        f"<dependency><groupId>{group}</groupId><artifactId>{name}</artifactId><version>{version}</version></dependency>"
        for group, name, version in artifacts
    )
    (WORK / "pom.xml").write_text(
        "<project><modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>"
        f"<dependencies>{dependencies}</dependencies></project>"
    )
    run("mvn", "-q", "-B", "-f", WORK / "pom.xml", "dependency:copy-dependencies", f"-DoutputDirectory={LIBRARIES}")


def configure(node: int, port: int, controllers: list[int], flushes: bool) -> Path:
    voters = (f"{number}@127.0.0.1:{controller}" for number, controller in enumerate(controllers))
    settings = {
        "process.roles": "broker,controller",
        "node.id": node,
        "controller.quorum.voters": ",".join(voters),
        "controller.listener.names": "CONTROLLER",
        "listeners": f"PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controllers[node]}",
        "log.dirs": DATA / f"broker-{node}",
        "min.insync.replicas": len(controllers) // 2 + 1,
        # The system's buffers grow as needed. Kafka's default is 100 KiB or less.
        "socket.send.buffer.bytes": -1,
        "socket.receive.buffer.bytes": -1,
        "replica.socket.receive.buffer.bytes": -1,
    } | ({"log.flush.interval.messages": 1} if flushes else {})
    file = DATA / f"broker-{node}.properties"
    file.write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
    run(*JAVA, "kafka.tools.StorageTool", "format", "--cluster-id", CLUSTER_ID, "--config", file)
    return file


@contextlib.contextmanager
def cluster(copies: int, flushes: bool, has_cloud_disk: bool = False) -> Iterator[tuple[int, list[int]]]:
    """Yields the port of the first broker, and the ids of the processes."""
    install()
    ports = free_ports(2 * copies)
    brokers, controllers = ports[:copies], ports[copies:]
    commands: dict[int, Command] = {
        port: [*JAVA, *BROKER_OPTIONS, "kafka.Kafka", configure(node, port, controllers, flushes)]
        for node, port in enumerate(brokers)
    }
    with running(commands, has_cloud_disk) as processes:
        yield brokers[0], processes


def kafka(load: Load, copies: int, flushes: bool) -> Result:
    with cluster(copies, flushes, load.shape.has_cloud_disk) as (port, processes):
        return measure(processes, load, go_client("kafka", port, copies, load.shape))
