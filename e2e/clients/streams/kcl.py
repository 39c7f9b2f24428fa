"""Tests the Kinesis Client Library with the server: kcl.py polling|fanout|follow

polling, fanout: three workers share the shards of a stream while records are put, a shard is split, two shards are
merged and one worker is killed. The workers must receive every acknowledged record at least once, in order per shard.
follow: one worker reads the existing stream kcl-follow, to which records are put until the standard input ends.
"""

import collections
import os
import pathlib
import signal
import sys
import threading
import time

from e2e.clients.streams.consumers import Consumer, cleanup, kinesis, put_until, restart_server, wait

KCL = pathlib.Path(__file__).parents[1] / "sdk/kcl"
WORKERS, SHARDS = 3, 4


class Worker(Consumer):
    def __init__(self, name, stream, mode):
        super().__init__(name, KCL, "Worker", stream, f"app-{mode}", name, mode)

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


def share(mode):
    stream = f"kcl-{mode}"
    kinesis.create_stream(StreamName=stream, ShardCount=SHARDS)
    # The first worker starts alone, so that it becomes the leader.
    workers = [Worker("w0", stream, mode)]
    wait(120, "a lease of the first worker", workers[0].started)
    workers += [Worker(f"w{n}", stream, mode) for n in range(1, WORKERS)]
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


def follow() -> None:
    stream = "kcl-follow"
    worker = Worker("w0", stream, "fanout")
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


with cleanup():
    if sys.argv[1] == "follow":
        follow()
    else:
        share(sys.argv[1])
