"""Runs the KPL and each version of the KCL with their default settings, over TLS, which the KPL requires.

All consumers must receive all records, store checkpoints and send metrics, and no library may log a warning.
"""

import os
import pathlib
import re
import ssl
import subprocess
import urllib.request

import boto3

from e2e.clients.streams.consumers import Consumer, cleanup, kinesis, wait

SDK = pathlib.Path(__file__).parents[1] / "sdk"
STREAM, COUNT, BUNDLE = "orders", 2_000, os.environ["AWS_CA_BUNDLE"]
PROBLEM = re.compile(r"WARN|ERROR|SEVERE|Exception")
# These are about the settings and the machine, and come before any request.
HARMLESS = re.compile(
    "configuration for endpoint|LeaderDecider cannot be|operating range metadata|hardware address|maintenance mode"
)


def trust_options() -> list[str]:
    """Java ignores AWS_CA_BUNDLE."""
    store = ["-keystore", f"{BUNDLE}.p12", "-storepass", "changeit"]
    subprocess.run(["keytool", "-importcert", "-noprompt", "-file", BUNDLE, *store], check=True, capture_output=True)
    return [f"-Djavax.net.ssl.trustStore={BUNDLE}.p12", "-Djavax.net.ssl.trustStorePassword=changeit"]


def has_metrics(namespace: str) -> bool:
    url, context = f"{os.environ['AWS_ENDPOINT_URL_CLOUDWATCH']}/metrics", ssl.create_default_context(cafile=BUNDLE)
    return f'metric_namespace="{namespace}"' in urllib.request.urlopen(url, context=context).read().decode()


def last_sequence_numbers() -> set[str]:
    numbers = set()
    for shard in kinesis.list_shards(StreamName=STREAM)["Shards"]:
        start = kinesis.get_shard_iterator(
            StreamName=STREAM, ShardId=shard["ShardId"], ShardIteratorType="TRIM_HORIZON"
        )
        records = kinesis.get_records(ShardIterator=start["ShardIterator"])["Records"]
        assert len(records) < COUNT / 2, "the records are not aggregated"
        numbers.add(records[-1]["SequenceNumber"])
    return numbers


def check_worker(name: str, worker: Consumer, wanted: set[str]) -> None:
    def checkpoints() -> set[str]:
        return {item["checkpoint"]["S"] for item in dynamodb.scan(TableName=name)["Items"] if "checkpoint" in item}

    dynamodb = boto3.client("dynamodb")
    wait(
        180,
        f"all records in {name}",
        lambda: wanted == {line[1] for line in list(worker.lines) if line[:1] == ["record"]},
    )
    wait(60, f"the checkpoints of {name}", lambda: checkpoints() == last_sequence_numbers())


def main() -> None:
    # Without these variables, KCL 3 and the KPL would look for the metadata service of EC2.
    os.environ.update(ECS_CONTAINER_METADATA_URI="unused", AWS_EC2_METADATA_DISABLED="true")
    options = trust_options()
    kinesis.create_stream(StreamName=STREAM, ShardCount=2)
    workers = {
        name: Consumer(name, SDK / name, "DefaultWorker", STREAM, name, options=options)
        for name in ("kcl-1", "kcl-2", "kcl")
    }
    producers = {
        name: Consumer(name, SDK / project, "Produce", STREAM, name, str(COUNT))
        for name, project in [("kpl-0", "kpl-0"), ("kpl-1", "kcl")]
    }
    for name, worker in workers.items():
        check_worker(name, worker, {f"{producer}-{number}" for producer in producers for number in range(COUNT)})
    clients = workers | producers
    wait(180, "metrics", lambda: all(map(has_metrics, clients)), lambda: {name: has_metrics(name) for name in clients})
    lines = [f"{name}: {line}" for name, client in clients.items() for line in client.log.read_text().splitlines()]
    problems = [line for line in lines if PROBLEM.search(line) and not HARMLESS.search(line)]
    assert not problems, "\n".join(problems)


with cleanup():
    main()
