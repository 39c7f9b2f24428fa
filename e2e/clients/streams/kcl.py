"""Tests the Kinesis Client Library with the server: kcl.py polling|fanout|kpl|follow DYNAMODB_PORT

polling, fanout: three workers share the shards of a stream while records are put, a shard is split, two shards are
merged and one worker is killed. The workers must receive every acknowledged record at least once, in order per shard.
kpl: the Kinesis Producer Library puts aggregated records, and a worker must receive the original records.
follow: one worker reads the existing stream kcl-follow, to which records are put until the standard input ends.
"""

import collections
import os
import pathlib
import signal
import socket
import subprocess
import sys
import threading
import time

from e2e.clients.streams.consumers import Consumer, cleanup, java, kinesis, put_until, restart_server, wait

KCL = pathlib.Path(__file__).parents[1] / "sdk/kcl"
WORKERS, SHARDS = 3, 4


def start_dynamodb(port: int) -> str:
    """Starts DynamoDB Local, and returns its endpoint."""
    libraries = KCL / "dynamodb/target/lib"
    java(f"{libraries}/*", "software.amazon.dynamodb.services.local.main.ServerRunner", "-inMemory", "-port", str(port),
         "-disableTelemetry", options=[f"-Dsqlite4java.library.path={libraries}"],
         stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    wait(60, "DynamoDB Local", lambda: socket.socket().connect_ex(("127.0.0.1", port)) == 0)
    return f"http://127.0.0.1:{port}"


class Worker(Consumer):
    def __init__(self, name, stream, mode, dynamodb, options):
        super().__init__(name, KCL, "Worker", stream, f"app-{mode}", name, mode, options=options,
                         AWS_ENDPOINT_URL_DYNAMODB=dynamodb)

    def started(self):
        return {line[1] for line in list(self.lines) if line[0] == "start"}

    def check_order(self):
        """Checks that sequence numbers increase after each start of a lease."""
        last = {}
        for line in list(self.lines):
            if line[0] == "start":
                last.pop(line[1], None)
            elif line[0] == "record":
                number = (int(line[2]), int(line[3]))
                assert last.get(line[1], (0, 0)) < number, f"out of order in {line[1]}: {line}"
                last[line[1]] = number


def active(stream):
    return kinesis.describe_stream_summary(StreamName=stream)["StreamDescriptionSummary"]["StreamStatus"] == "ACTIVE"


def open_shards(stream):
    return kinesis.list_shards(StreamName=stream, ShardFilter={"Type": "AT_LATEST"})["Shards"]


def wait_for_reader(workers: list[Worker]) -> Worker:
    """Returns one of the workers when it has received a new record, and so holds a lease."""
    before = {worker: len(worker.lines) for worker in workers}

    def readers() -> list[Worker]:
        return [worker for worker in workers if any(line[0] == "record" for line in worker.lines[before[worker]:])]

    wait(150, "a record for a worker that is not the leader", readers)
    return readers()[0]


def share(mode, dynamodb, options):
    stream = f"kcl-{mode}"
    kinesis.create_stream(StreamName=stream, ShardCount=SHARDS)
    # The first worker creates the tables, because workers fail when several create them at the same time.
    workers = [Worker("w0", stream, mode, dynamodb, options)]
    wait(120, "a lease of the first worker", workers[0].started)
    workers += [Worker(f"w{n}", stream, mode, dynamodb, options) for n in range(1, WORKERS)]
    acknowledged, stop = {}, threading.Event()
    putting = threading.Thread(target=put_until, args=(stop, stream, acknowledged))
    putting.start()
    try:
        wait(150, "a lease of every worker", lambda: all(worker.started() for worker in workers))
        first = open_shards(stream)[0]
        middle = (int(first["HashKeyRange"]["StartingHashKey"]) + int(first["HashKeyRange"]["EndingHashKey"])) // 2
        kinesis.split_shard(StreamName=stream, ShardToSplit=first["ShardId"], NewStartingHashKey=str(middle))
        wait(30, "the split", lambda: active(stream))
        time.sleep(3)
        ring = sorted(open_shards(stream), key=lambda shard: int(shard["HashKeyRange"]["StartingHashKey"]))
        kinesis.merge_shards(StreamName=stream, ShardToMerge=ring[-2]["ShardId"], AdjacentShardToMerge=ring[-1]["ShardId"])
        wait(30, "the merge", lambda: active(stream))
        for _ in range(3):
            restart_server()
            time.sleep(3)
        # The first worker is the leader, which assigns leases. Its successor must wait two minutes for KCL's lock.
        victim = workers[0] if "LEAT_TEST_LONG" in os.environ else wait_for_reader(workers[1:])
        victim.process.send_signal(signal.SIGKILL)
        time.sleep(5)
    finally:
        stop.set()
        putting.join()
    check(workers, acknowledged)


def follow(dynamodb: str, options: list[str]) -> None:
    stream = "kcl-follow"
    worker = Worker("w0", stream, "fanout", dynamodb, options)
    wait(240, "a lease of the worker", worker.started)
    acknowledged, stop = {}, threading.Event()
    putting = threading.Thread(target=put_until, args=(stop, stream, acknowledged, 1))
    putting.start()
    print("started", flush=True)
    sys.stdin.read()
    assert putting.is_alive()
    stop.set()
    putting.join()
    check([worker], acknowledged)


def check(workers: list[Worker], acknowledged: dict[tuple[str, str], str]) -> None:
    def times() -> collections.Counter[tuple[str, str]]:
        return collections.Counter((line[1], line[2]) for w in workers for line in list(w.lines) if line[0] == "record")

    wait(300, "all acknowledged records", lambda: acknowledged.keys() <= times().keys(),
         lambda: collections.Counter(shard for shard, _ in acknowledged.keys() - times().keys()))
    for worker in workers:
        worker.check_order()
    repeated = sum(count - 1 for count in times().values())
    print(f"{len(acknowledged)} records acknowledged, all received, {repeated} of them more than once")


def produce(dynamodb, options):
    stream, count = "kpl", 5_000
    kinesis.create_stream(StreamName=stream, ShardCount=2)
    producer = java(f"{KCL}/target/classes:{KCL}/target/lib/*", "Produce", stream, str(count),
                    options=["-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"], stdout=subprocess.PIPE)
    output, _ = producer.communicate(timeout=120)
    assert f"ok: {count} records" in output, output
    stored = 0
    for shard in kinesis.list_shards(StreamName=stream)["Shards"]:
        iterator = kinesis.get_shard_iterator(StreamName=stream, ShardId=shard["ShardId"], ShardIteratorType="TRIM_HORIZON")
        stored += len(kinesis.get_records(ShardIterator=iterator["ShardIterator"])["Records"])
    assert 0 < stored < count / 10, f"the records are not aggregated: {stored} stored for {count} puts"
    worker = Worker("w0", stream, "polling", dynamodb, options)
    wanted = {f"kpl-{n}" for n in range(count)}
    seen = lambda: {line[5] for line in list(worker.lines) if line[0] == "record"}
    wait(120, "all records", lambda: wanted <= seen())
    assert seen() == wanted
    worker.check_order()
    print(f"{count} records of the KPL in {stored} records of the stream, all received")


def main(mode: str, dynamodb_port: int) -> None:
    options = []
    if os.environ["AWS_ENDPOINT_URL_KINESIS"].startswith("https"):
        # Java ignores AWS_CA_BUNDLE.
        bundle = os.environ["AWS_CA_BUNDLE"]
        store = f"{bundle}.p12"
        pathlib.Path(store).unlink(missing_ok=True)
        subprocess.run(["keytool", "-importcert", "-noprompt", "-alias", "leat", "-file", bundle, "-keystore", store,
                        "-storepass", "changeit"], check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        options = [f"-Djavax.net.ssl.trustStore={store}", "-Djavax.net.ssl.trustStorePassword=changeit"]
    dynamodb = start_dynamodb(dynamodb_port)
    if mode == "kpl":
        produce(dynamodb, options)
    elif mode == "follow":
        follow(dynamodb, options)
    else:
        share(mode, dynamodb, options)
    print(f"ok: kcl {mode}")


with cleanup():
    main(sys.argv[1], int(sys.argv[2]))
