"""Compares the counts, sums and groups of queries on generated JSON and CSV with those of DuckDB.

query_differential.py CASES    LEAT_TEST_SEED chooses the cases
"""

import csv
import json
import math
import os
import sys
from collections.abc import Callable
from pathlib import Path
from random import Random

import duckdb

from e2e.clients.lib.commands import apply, leat, query

NAMES = ["id", "ID", "value", "größe", "名前", "住所", "a b", "a.b", "it's", 'say "x"', "2x", "from", "a[0]", "😀", "n"]
TEXTS = ["York", "york", "Müller", "東京", "2 Quay, Hull", 'the "Inn"', "a\nb", "a;b", "02134", "\\u00fc"]
AMOUNTS: list[Callable[[Random], object]] = [
    lambda rng: rng.randint(-99, 99),
    lambda rng: rng.randint(0, 10**11),
    lambda rng: round(rng.uniform(0, 100), 2),
    lambda rng: rng.uniform(0, 1e-3),
    lambda rng: rng.randint(10**17, 10**18),
    lambda rng: rng.randint(10**19, 10**21),
]
ODD_AMOUNTS = [None, "n/a", "17", True, [1], {"x": 1}, 0.5]


def any_value(rng: Random, depth: int = 0) -> object:
    match rng.randrange(5 if depth < 3 else 3):
        case 0:
            return rng.choice(AMOUNTS)(rng)
        case 1:
            return rng.choice(TEXTS)
        case 2:
            return rng.choice(ODD_AMOUNTS)
        case 3:
            return [any_value(rng, depth + 1) for _ in range(rng.randrange(4))]
        case _:
            return {name: any_value(rng, depth + 1) for name in rng.sample(NAMES, rng.randrange(4))}


def keys_and_amounts(rng: Random) -> list[tuple[object, object]]:
    """Most amounts are of one kind, so that the others come late."""
    usual, odd = rng.choice(AMOUNTS), rng.sample(ODD_AMOUNTS, 2)
    keys = rng.sample([*TEXTS, 7, 2134, 89490200001234567891, 89490200001234567892, None], rng.randint(2, 6))
    rest = [
        (rng.choice(keys), rng.choice(odd) if rng.random() < 0.02 else usual(rng)) for _ in range(rng.randrange(400))
    ]
    return [(7, usual(rng)), *rest]


def record(rng: Random, values: list[tuple[list[str], object]], unused: list[str]) -> dict[str, object]:
    members = {name: any_value(rng) for name in unused if rng.random() < 0.5}
    for (name, *rest), value in values:
        if value is not None or rng.random() < 0.5:
            members[name] = record(rng, [(rest, value)], [it for it in unused if it != rest[0]]) if rest else value
    return dict(rng.sample(list(members.items()), len(members)))


def compare(stream: str, key: str, amount: str, source: str) -> None:
    """`source` returns the key and the amount as texts. An amount that is no number must be counted as skipped."""
    fits = "v IS NULL OR try_cast(v AS DOUBLE) IS NOT NULL"
    duckdb.execute(f"CREATE OR REPLACE TABLE t AS SELECT *, {fits} AS fits FROM ({source}) s(k, v)")
    total, unfit, fractions = duckdb.sql(
        "SELECT count(*), count_if(NOT fits), count_if(fits AND contains(v, '.')) FROM t"
    ).fetchall()[0]
    kind = "DOUBLE" if fractions else "HUGEINT"
    sums = f"SELECT coalesce(k, ''), count(*), sum(v::{kind}) FROM t WHERE fits GROUP BY 1"
    want = sorted(duckdb.sql(sums).fetchall())
    rows, skipped = query(f"SELECT {key}, COUNT(*), SUM({amount}) FROM {stream} GROUP BY {key}")
    found = sorted((str(key or ""), count, amount) for key, count, amount in rows)
    assert ([row[:2] for row in found], skipped) == ([row[:2] for row in want], unfit), (stream, found, want, skipped)
    for (*_, ours), (*_, theirs) in zip(found, want, strict=True):
        assert ours == theirs or (fractions and math.isclose(ours, theirs, rel_tol=1e-12)), (stream, found, want)
    assert query(f"SELECT COUNT(*) FROM {stream}") == ([(total,)], 0), stream


def check_json(rng: Random, name: str) -> None:
    first, second, *unused = rng.sample(NAMES, 7)
    paths = [[top, *rng.sample(NAMES, rng.randrange(3))] for top in (first, second)]
    key, amount = (".".join('"' + part.replace('"', '""') + '"' for part in path) for path in paths)
    pointers = ", ".join("json ->> '/" + "/".join(path).replace("'", "''") + "'" for path in paths)
    pairs = keys_and_amounts(rng)
    for stream, others in [(f"{name}_plain", []), (f"{name}_more", unused)]:
        records = (record(rng, list(zip(paths, pair, strict=True)), others) for pair in pairs)
        Path(f"{stream}.json").write_text(
            "".join(json.dumps(it, ensure_ascii=rng.random() < 0.5) + "\n" for it in records)
        )
        apply("Stream", stream, {"shardCount": rng.randint(1, 3)})
        leat("put", stream, f"{stream}.json")
        # The other members must not change the result.
        compare(stream, key, amount, f"SELECT {pointers} FROM read_ndjson_objects('{name}_plain.json')")


def check_csv(rng: Random, name: str) -> None:
    delimiter = rng.choice(",;\t")
    with Path(f"{name}.csv").open("w", newline="") as file:
        writer = csv.writer(file, delimiter=delimiter, quoting=rng.choice([csv.QUOTE_MINIMAL, csv.QUOTE_ALL]))
        writer.writerows(
            [("other", "größe", "amount"), *((any_value(rng) or "-", *it) for it in keys_and_amounts(rng))]
        )
    options = f"""all_varchar = true, header = true, delim = '{delimiter}', quote = '"', escape = '"'"""
    source = f"SELECT größe, amount FROM read_csv('{name}.csv', {options})"
    leat("put", f"{name}_rows", f"{name}.csv", "--create")
    compare(f"{name}_rows", "COL_1", "COL_2", source)
    leat("put", f"{name}_objects", f"{name}.csv", "--create", "--to-json")
    compare(f"{name}_objects", "größe", "amount", source)


for case in range(int(sys.argv[1])):
    (check_json if case % 3 else check_csv)(Random(f"{os.environ.get('LEAT_TEST_SEED')} {case}"), f"case{case}")
