"""Puts files as they are, and compares the rows of a query and of Parquet files with those that DuckDB reads.

query_files.py DIRECTORY    has CSV files, and JSON files with arrays
"""

import sys
from collections import Counter
from functools import partial
from pathlib import Path

import duckdb

from e2e.clients.lib.commands import apply, leat, query, wait_for


def read(file: Path) -> duckdb.DuckDBPyRelation:
    """Dates stay texts, as they do in a query."""
    if file.suffix == ".csv":
        return duckdb.sql(f"FROM read_csv('{file}', auto_type_candidates = ['BIGINT', 'DOUBLE', 'VARCHAR'])")
    found = duckdb.read_json(str(file))
    types = {name: str(kind).replace("DATE", "VARCHAR") for name, kind in zip(found.columns, found.types, strict=True)}
    return duckdb.read_json(str(file), columns=types)


def delivered(stream: str) -> Counter[tuple[object, ...]]:
    files = [str(file) for file in Path(stream).rglob("*.parquet")]
    return Counter(duckdb.read_parquet(files).fetchall() if files else [])


def main(directory: str) -> None:
    files = sorted(Path(directory).iterdir())
    assert len(files) == 17, files
    for file in files:
        stream, table = file.stem, read(file)
        leat("put", stream, str(file), "--create", *(["--to-json"] if file.suffix == ".csv" else []))
        rows, skipped = query(f'SELECT * FROM "{stream}"')
        different = [pair for pair in zip(rows, table.fetchall(), strict=True) if pair[0] != pair[1]]
        assert not different and not skipped, (file, different[:3], skipped)
        types = (str(kind).lower().replace("varchar", "string") for kind in table.types)
        columns = [{"name": name, "type": kind} for name, kind in zip(table.columns, types, strict=True)]
        spec: dict[str, object] = {
            "source": {"stream": {"name": stream, "startingPosition": "TRIM_HORIZON"}},
            "buffering": {"intervalSeconds": 1},
            "formatConversion": {"output": {"parquet": {}}, "schema": {"columns": columns}},
            "destination": {"directory": {"path": stream, "errorOutputPrefix": "errors/"}},
        }
        apply("DeliveryStream", stream, spec)
    for file in files:
        wait_for(partial(delivered, file.stem), Counter(read(file).fetchall()))


main(*sys.argv[1:])
