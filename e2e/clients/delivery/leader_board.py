"""Puts sales into the stream `sales`, and checks their totals in Iceberg and their top prices in a search index.

leader_board.py create CATALOG
leader_board.py check CATALOG SEARCH
"""

import json
import random
import sys
import time
import urllib.error
import urllib.request
from collections import defaultdict
from typing import Any

import boto3
from pyiceberg.types import DecimalType, LongType, StringType, TimestampType

from e2e.clients.delivery import iceberg_tables

TABLE = "shop.totals"
ROUNDS, SALES, TOP = 4, 500, 3


def create(catalog: str) -> None:
    columns = {"shop": StringType(), "sales": LongType(), "total": DecimalType(12, 2), "latest": TimestampType()}
    iceberg_tables.create(catalog, TABLE, columns)


def documents(search: str) -> dict[str, Any]:
    try:
        with urllib.request.urlopen(f"{search}/top/_search?size=1000") as reply:
            return {hit["_id"]: hit["_source"] for hit in json.load(reply)["hits"]["hits"]}
    except urllib.error.HTTPError:
        return {}


def check(catalog: str, search: str) -> None:
    kinesis, chance = boto3.client("kinesis"), random.Random(3)
    prices: dict[str, list[int]] = defaultdict(list)
    unused = chance.sample(range(1, 100_000), ROUNDS * SALES)
    for number in range(ROUNDS):
        sales = [(f"shop {chance.randrange(20)}", unused.pop()) for _ in range(SALES)]
        records = [{"Data": f"{shop},{price},2026-03-01 09:00:00", "PartitionKey": str(price)} for shop, price in sales]
        assert kinesis.put_records(StreamName="sales", Records=records)["FailedRecordCount"] == 0
        for shop, price in sales:
            prices[shop].append(price)
        # Rows of earlier batches are replaced or deleted in later ones.
        top = [{"shop": shop, "price": price} for shop in prices for price in sorted(prices[shop])[-TOP:]]
        wanted = {json.dumps(list(row.values()), separators=(",", ":")): row for row in top}
        deadline = time.monotonic() + 120
        while (found := documents(search)) != wanted:
            assert time.monotonic() < deadline, (number, found.keys() ^ wanted.keys())
            time.sleep(0.2)
    totals = {
        shop: {"shop": shop, "sales": len(own), "total": sum(own), "latest": "2026-03-01T09:00"}
        for shop, own in prices.items()
        if len(own) % 2 == 0
    }
    iceberg_tables.compare(catalog, TABLE, totals, "shop")


if __name__ == "__main__":
    if sys.argv[1] == "create":
        create(sys.argv[2])
    else:
        check(*sys.argv[2:])
