"""Public data sets as JSON lines, and their columns."""

import csv
import io
import json
import subprocess
import tarfile
import zipfile
from pathlib import Path

import duckdb
from duckdb.sqltypes import DuckDBPyType

ROOT = Path(__file__).resolve().parents[2]
DOWNLOADS = ROOT / "target/data"
FLIGHT_TEXTS = {"carrier", "tailnum", "origin", "dest", "time_hour"}


def flights() -> list[bytes]:
    """The flights of nycflights13, three times: 14 integers and 5 short texts, with null for unknown values."""
    subprocess.run([ROOT / "e2e/download.sh", "flights"], check=True)
    with tarfile.open(next(DOWNLOADS.glob("nycflights13-*"))) as package:
        packed = package.extractfile(next(it for it in package if it.name.endswith("flights.csv.zip")))
        assert packed
        table = zipfile.ZipFile(io.BytesIO(packed.read())).read("flights.csv").decode()

    def value(column: str, text: str) -> str | int | None:
        return None if text in ("", "NA") else text if column in FLIGHT_TEXTS else int(float(text))

    rows = csv.DictReader(io.StringIO(table))
    flights = ({column: value(column, text) for column, text in row.items() if column} for row in rows)
    return 3 * [json.dumps(flight, separators=(",", ":")).encode() + b"\n" for flight in flights]


def tweets() -> list[bytes]:
    """NLTK's 30,000 tweets, as Twitter's API sent them: nested, with missing members and long texts."""
    subprocess.run([ROOT / "e2e/download.sh", "tweets"], check=True)
    return [line for file in sorted(DOWNLOADS.glob("tweets/*.json")) for line in file.read_bytes().splitlines(True)]


def columns_of(file: Path) -> dict[str, DuckDBPyType]:
    """A column for each member that DuckDB finds in any line."""
    options = "sample_size = -1, field_appearance_threshold = 0, map_inference_threshold = -1"
    found = duckdb.sql(f"FROM read_json('{file}', {options})")
    assert found is not None
    return {name: plain(kind) for name, kind in zip(found.columns, found.types, strict=True)}


def parts_of(kind: DuckDBPyType) -> dict[str, DuckDBPyType]:
    return {name: part for name, part in kind.children if isinstance(part, DuckDBPyType)}


def plain(kind: DuckDBPyType) -> DuckDBPyType:
    """Texts stay texts, even if they look like times, and so do members that are always null."""
    if kind.id == "struct":
        return duckdb.struct_type({name: plain(part) for name, part in parts_of(kind).items()})
    if kind.id == "list":
        return duckdb.list_type(plain(parts_of(kind)["child"]))
    if kind.id.endswith("int"):
        return duckdb.sqltype("bigint")
    return kind if kind.id in ("double", "boolean") else duckdb.string_type()


def hive_type(kind: DuckDBPyType) -> str:
    if kind.id == "struct":
        return f"struct<{','.join(f'{name}:{hive_type(part)}' for name, part in parts_of(kind).items())}>"
    if kind.id == "list":
        return f"array<{hive_type(parts_of(kind)['child'])}>"
    return "string" if kind.id == "varchar" else kind.id
