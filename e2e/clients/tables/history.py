"""Makes conditional writes to the table `history` until the standard input ends. Then Porcupine checks the history.

Each item is a list, and a write appends a unique number on the condition that the list has a certain length. So the
model of shards fits, and the final lists tell which writes with an unknown outcome were stored.
"""

import collections
import itertools
import json
import os
import pathlib
import random
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from e2e.clients.tables.connection import Connection, Json

ENDPOINT = os.environ["AWS_ENDPOINT_URL_DYNAMODB"]
TARGET = pathlib.Path(__file__).parents[3] / "target"
CLIENTS, SECONDS_PER_KEY, LEASE_SECONDS = 4, 3, 10
# Large items make the table write snapshots.
PADDING = {"S": "x" * 20_000}

history: dict[str, list[Json]] = collections.defaultdict(list)
unknown: dict[int, Json] = {}
numbers = itertools.count()


def address(key: str) -> Json:
    return {"TableName": "history", "Key": {"id": {"S": key}}}


def note_read(key: str, call: Json, reply: Json) -> list[int]:
    values = [int(value["N"]) for value in reply.get("Item", {}).get("numbers", {"L": []})["L"]]
    history[key].append(call | {"Return": time.monotonic_ns(), "Values": values, "IsEnd": True})
    return values


def append(server: Connection, key: str, length: int, call: Json) -> int:
    """Returns the length that the list has, as far as the response tells."""
    number = next(numbers)
    values = {":length": {"N": str(length)}} if length else {}
    members = {
        "ConditionExpression": "size(numbers) = :length" if length else "attribute_not_exists(id)",
        "UpdateExpression": "SET numbers = list_append(if_not_exists(numbers, :empty), :new), padding = :padding",
        "ExpressionAttributeValues": values
        | {":empty": {"L": []}, ":new": {"L": [{"N": str(number)}]}, ":padding": PADDING},
        "ReturnValuesOnConditionCheckFailure": "ALL_OLD",
    }
    reply = server.call("UpdateItem", address(key) | members)
    write = call | {"Return": time.monotonic_ns(), "IsAppend": True, "Offset": length, "Values": [number]}
    match reply.get("Error"):
        case None:
            history[key].append(write)
            return length + 1
        case "ConditionalCheckFailedException":
            found = len(note_read(key, call, reply))
            assert found != length
            return found
        case error:
            assert error in ("NoResponse", "ServiceUnavailable"), reply
            history.setdefault(key, [])
            unknown[number] = write
            return length


def run_client(client: int, stop: threading.Event) -> None:
    server, lengths = Connection(ENDPOINT), collections.Counter[str]()
    while not stop.wait(random.random() / 30):
        key, call = str(time.monotonic() // SECONDS_PER_KEY), {"Client": client, "Call": time.monotonic_ns()}
        if key not in lengths:
            # The next connection may lead to another gateway.
            server.http.close()
        if random.random() < 0.7:
            lengths[key] = append(server, key, lengths[key], call)
        elif "Error" not in (reply := server.call("GetItem", address(key))):
            lengths[key] = len(note_read(key, call, reply))


def check(started: int, ended: int) -> None:
    writes = sorted(call["Return"] for calls in history.values() for call in calls if call.get("IsAppend"))
    pause = max(later - earlier for earlier, later in itertools.pairwise([started, *writes, ended])) / 1e9
    print(f"{len(writes)} writes, {len(unknown)} unknown, at most {pause:.1f} s between two writes", file=sys.stderr)
    server = Connection(ENDPOINT)
    for key, calls in history.items():
        call, reply = {"Call": time.monotonic_ns()}, server.call("GetItem", address(key))
        assert "Error" not in reply, reply
        calls += [
            unknown[number] | {"Return": time.monotonic_ns()}
            for number in note_read(key, call, reply)
            if number in unknown
        ]
    path = TARGET / f"tmp/history-table-{os.getpid()}.json"
    path.write_text(json.dumps(history))
    subprocess.run([TARGET / "checker", path], check=True)
    path.unlink()
    assert writes and pause < LEASE_SECONDS


def main() -> None:
    stop, started = threading.Event(), time.monotonic_ns()
    with ThreadPoolExecutor(CLIENTS) as pool:
        clients = [pool.submit(run_client, client, stop) for client in range(CLIENTS)]
        sys.stdin.read()
        stop.set()
    for client in clients:
        client.result()
    check(started, time.monotonic_ns())


main()
