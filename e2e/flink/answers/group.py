"""Queries over the same records, and short ways to write many of them."""

import itertools
import json
from collections.abc import Iterable
from dataclasses import dataclass

JSON, CSV = "'format' = 'json'", "'format' = 'csv'"
# Its records are hexadecimal digits here.
AVRO = "'format' = 'avro'"
# Only the final table of the results is compared.
CHANGES = "'format' = 'debezium-json'"
Value = str | float | bool | None


@dataclass
class Group:
    """Queries over the same records, which the table `given` reads with these columns and options."""

    columns: str
    records: list[str]
    queries: list[str]
    read: str = JSON
    write: str = JSON
    # The columns of the results. By default they have the types that Flink derives.
    result: str = ""
    zone: str = "UTC"


def items(text: str) -> list[str]:
    """Splits at line ends and at a semicolon with a blank after it."""
    return [item for line in text.strip().splitlines() for item in line.strip().split("; ")]


def each(template: str, values: str) -> str:
    return "\n".join(template.replace("@", value) for value in items(values)) + "\n"


def group(columns: str, rows: Iterable[tuple[Value, ...]], expressions: str) -> Group:
    names = [column.split()[0] for column in columns.split(", ")]
    records = [json.dumps(dict(zip(names, row, strict=True)), ensure_ascii=False) for row in rows]
    return Group(columns, records, [f"SELECT {expression} AS x FROM given" for expression in items(expressions)])


def product(*values: Iterable[Value]) -> list[tuple[Value, ...]]:
    """All combinations, and a row with NULL for each column."""
    rows = list(itertools.product(*values))
    return rows + [(*rows[1][:at], None, *rows[1][at + 1 :]) for at in range(len(values))]
