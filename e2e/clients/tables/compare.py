"""Sends the same requests to Leat and to DynamoDB Local, and compares the responses: compare.py PORT FIRST_SEED COUNT

docs/lease-tables.md has the reason for each known difference.
"""

import collections
import decimal
import json
import os
import pathlib
import subprocess
import sys

from e2e.clients.streams.consumers import cleanup, java, wait
from e2e.clients.tables.connection import Connection, Json
from e2e.clients.tables.differences import known_difference
from e2e.clients.tables.generate import Generator

LIBRARIES = pathlib.Path(__file__).parents[1] / "sdk/dynamodb/target/lib"
EXACT = decimal.Context(prec=100)
UNORDERED = {"SS", "NS", "BS", "AttributeDefinitions", "NonKeyAttributes"}
# The texts of errors, and the members of descriptions that are about the server.
IGNORED_TEXT = """message Message TableArn IndexArn TableId TableStatus CreationDateTime TableSizeBytes
    IndexSizeBytes ItemCount ConsumedCapacity ProvisionedThroughput WarmThroughput LastUpdateToPayPerRequestDateTime"""
IGNORED = set(IGNORED_TEXT.split())


def start_dynamodb(port: int) -> Connection:
    main, flags = "software.amazon.dynamodb.services.local.main.ServerRunner", ["-inMemory", "-disableTelemetry"]
    options = [f"-Dsqlite4java.library.path={LIBRARIES}"]
    java(
        f"{LIBRARIES}/*",
        main,
        *flags,
        "-port",
        str(port),
        options=options,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    )
    connection = Connection(f"http://127.0.0.1:{port}", signs=False)
    wait(60, "DynamoDB Local", lambda: "Error" not in connection.call("ListTables", {}))
    return connection


def normalized(value: object, member: str = "") -> object:
    if isinstance(value, dict):
        return {name: normalized(value[name], name) for name in sorted(value.keys() - IGNORED)}
    if isinstance(value, list):
        elements = [normalized(element, member) for element in value]
        return sorted(elements, key=str) if member in UNORDERED else elements
    return str(EXACT.normalize(decimal.Decimal(value)) or 0) if member in ("N", "NS") else value


def answer(server: Connection, operation: str, members: Json) -> Json:
    """Reads all pages and segments. The order of a scan is not defined, nor is that of equal keys in an index."""
    if operation not in ("Query", "Scan"):
        return server.call(operation, members)
    pages: list[Json] = []
    for request in [members | {"Segment": number} for number in range(members.get("TotalSegments", 0))] or [members]:
        pages.append(server.call(operation, request))
        while start := pages[-1].get("LastEvaluatedKey"):
            assert len(pages) < 100, members
            pages.append(server.call(operation, request | {"ExclusiveStartKey": start}))
        if "Error" in pages[-1]:
            return pages[-1]
    if operation == "Query" and "IndexName" not in members:
        # A response may or may not know that its last item is the last of all.
        pages = [page for page in pages if page["ScannedCount"]] or pages
        return {"Pages": [*pages[:-1], pages[-1] | {"LastEvaluatedKey": None}]}
    items = [item for page in pages for item in page.get("Items", [])]
    order = [item.get("n") for item in items if operation == "Query"]
    counts = {name: sum(page[name] for page in pages) for name in ("Count", "ScannedCount")}
    return {"Items": sorted(items, key=lambda item: str(normalized(item))), "Order": order, **counts}


def compare(leat: Connection, local: Connection, seed: int, outcomes: collections.Counter[str]) -> None:
    generator = Generator(seed)
    for operation, members in generator.sequence(f"table-{seed}"):
        ours, theirs = answer(leat, operation, members), answer(local, operation, members)
        if operation in ("PutItem", "UpdateItem", "DeleteItem") and not ("Error" in ours and "Error" in theirs):
            key = {name: (members.get("Key") or members.get("Item", {})).get(name) for name in generator.keys}
            address = {"TableName": members["TableName"], "Key": key}
            items = [server.call("GetItem", address).get("Item") for server in (leat, local)]
            ours["Stored"], theirs["Stored"] = normalized(items)
            if ours["Stored"] != theirs["Stored"]:
                # The rest of the sequence needs the same item on both servers.
                local.call("PutItem" if items[0] else "DeleteItem", address | {"Item": items[0]})
        if ours == theirs or normalized(ours) == normalized(theirs):
            outcomes[f"the same: {ours.get('Error', 'success')}"] += 1
        elif reason := known_difference(operation, members, ours, theirs):
            outcomes[reason] += 1
        else:
            outcomes["unexpected"] += 1
            print(json.dumps({"seed": seed, operation: members, "Leat": ours, "Local": theirs}, ensure_ascii=False))


def main(port: int, first_seed: int, count: int) -> None:
    leat, local = Connection(os.environ["AWS_ENDPOINT_URL_DYNAMODB"], signs=False), start_dynamodb(port)
    outcomes: collections.Counter[str] = collections.Counter()
    for seed in range(first_seed, first_seed + count):
        compare(leat, local, seed, outcomes)
    print(*(f"{number:7} {outcome}" for outcome, number in outcomes.most_common()), sep="\n")
    assert not outcomes["unexpected"] and outcomes.total() / 2 < outcomes["the same: success"]


with cleanup():
    main(*map(int, sys.argv[1:]))
