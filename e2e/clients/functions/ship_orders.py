"""Sends orders to shipping.py in AWS's emulator, while the emulator and Leat are killed.

    ship_orders.py PORT RUNTIME_PORT ORDERS KILLS stream|bucket

Each order must be shipped in the order of its key, or be in the destination for failures. The files of the run are
in the current directory.
"""

import json
import os
import re
import subprocess
import sys
import time
from pathlib import Path

import boto3

from e2e.clients.functions.service import Json, kinesis, read_all, texts
from e2e.clients.lib.progress import Progress
from e2e.clients.streams.consumers import restart_server

PORT, RUNTIME_PORT, COUNT, KILLS = map(int, sys.argv[1:5])
KEYS, SHIPPED = 211, Path("shipped")
# The fault, the distance between two orders with it, and whether it occurs in each attempt.
FAULTS = [
    ("report", 997, False),
    ("report", 9_973, True),
    ("exception", 7_919, False),
    ("exception", 33_331, True),
    ("exit", 25_013, False),
    ("timeout", 50_021, False),
]
OBJECT_KEY = re.compile(r"orders/aws/lambda/[-\w]{36}/shardId-\d{12}/\d{4}/\d\d/\d\d/[-\d]{10}T[.\d]{8}-[-\w]{36}")
lake = boto3.resource("s3").Bucket("lake")


def order(number: int) -> Json:
    planted = ((fault, always) for at, (fault, distance, always) in enumerate(FAULTS) if number % distance == 100 * at)
    fault, always = next(planted, (None, False))
    return {"number": number, "status": "paid", "fault": fault, "always": always}


def put_orders() -> None:
    for first in range(0, COUNT, 500):
        if first == COUNT // 2:
            kinesis.update_shard_count(StreamName="orders", TargetShardCount=6, ScalingType="UNIFORM_SCALING")
        records = [{"PartitionKey": str(it % KEYS), "Data": json.dumps(order(it))} for it in range(first, first + 500)]
        assert kinesis.put_records(StreamName="orders", Records=records)["FailedRecordCount"] == 0
    kinesis.put_record(StreamName="orders", PartitionKey="0", Data=json.dumps(order(COUNT) | {"status": "open"}))


def start_emulator() -> subprocess.Popen[bytes]:
    program = Path(__file__).parent / "target/aws-lambda-rie"
    addresses = [
        f"--runtime-interface-emulator-address=127.0.0.1:{PORT}",
        f"--runtime-api-address=127.0.0.1:{RUNTIME_PORT}",
    ]
    # As in a container, the handler ends with the emulator.
    runtime = [
        "setpriv",
        "--pdeathsig=KILL",
        sys.executable,
        "-m",
        "awslambdaric",
        "e2e.clients.functions.shipping.handler",
    ]
    with open("emulator.log", "ab") as log:
        environment = os.environ | {"AWS_LAMBDA_FUNCTION_TIMEOUT": "10"}
        return subprocess.Popen(
            [program, *addresses, "/usr/bin/env", *runtime], env=environment, stdout=log, stderr=log
        )


def shipped() -> list[int]:
    return list(map(int, SHIPPED.read_text().split()))


def discarded() -> set[int]:
    if sys.argv[5] == "stream":
        documents = [record["Data"] for record in read_all("failed-orders")]
    else:
        objects = list(lake.objects.all())
        assert all(OBJECT_KEY.fullmatch(it.key) for it in objects), objects
        documents = [it.get()["Body"].read() for it in objects]
    return {json.loads(text)["number"] for it in documents for text in texts(json.loads(json.loads(it)["payload"]))}


def run() -> None:
    emulator, progress, kills, crashes = start_emulator(), Progress(120), 0, 0
    try:
        while (done := len(set(shipped()) | discarded())) < COUNT:
            assert not progress.is_stuck(done), f"{done} orders: {Path('emulator.log').read_text()[-2000:]}"
            if emulator.poll() is not None:
                emulator, crashes = start_emulator(), crashes + 1
            elif kills < KILLS and COUNT * (kills + 1) / (KILLS + 4) < done:
                kills += 1
                if kills % 2:
                    restart_server()
                else:
                    emulator.kill()
                    emulator.wait()
                    emulator = start_emulator()
            time.sleep(0.25)
    finally:
        emulator.kill()
    # Only a restarted Leat can call the emulator while it is busy.
    assert kills == KILLS and crashes <= (kills + 1) // 2, (kills, crashes)


SHIPPED.touch()
put_orders()
run()
poisoned = {number for number in range(COUNT) if order(number)["always"]}
assert discarded() == poisoned, discarded() ^ poisoned
first_times = list(dict.fromkeys(shipped()))
wanted = [number for number in range(COUNT) if number not in poisoned]
assert sorted(first_times, key=lambda it: it % KEYS) == sorted(wanted, key=lambda it: it % KEYS)
print(f"{len(wanted)} shipped, {len(shipped()) - len(wanted)} repeated, {len(poisoned)} discarded", file=sys.stderr)
