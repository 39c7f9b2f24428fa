"""Compares SQL applications with DuckDB, which runs the same queries over all rows at once.

    sql_differential.py LEAT FLIGHTS    the program leat, and the archive of nycflights13

The records are the flights of the first days, in the order of their departure. Each query writes to a stream of its own.
Several queries make one test case, which `leat sql test` runs.
"""

import csv
import json
import subprocess
import sys
import tempfile
from datetime import datetime, timedelta
from pathlib import Path
from typing import Any, Iterator

import duckdb

from e2e.clients.lib import nycflights

FLIGHTS = 600
QUERIES_IN_CASE = 25
COLUMNS = {
    "carrier": "VARCHAR(4)", "flight": "INTEGER", "tailnum": "VARCHAR(8)", "origin": "VARCHAR(4)", "dest": "VARCHAR(4)",
    "dep_delay": "INTEGER", "arr_delay": "INTEGER", "air_time": "DOUBLE", "distance": "INTEGER",
}
START = datetime(2013, 1, 1)


def flights(archive: str) -> list[dict[str, Any]]:
    rows = []
    for row in csv.DictReader(nycflights.lines(archive)):
        scheduled = row["sched_dep_time"].zfill(4)
        at = datetime(int(row["year"]), int(row["month"]), int(row["day"]), int(scheduled[:2]), int(scheduled[2:]))
        values: dict[str, Any] = {name: None if row[name] == "NA" else row[name] for name in COLUMNS}
        for name, kind in COLUMNS.items():
            if values[name] is not None and kind in ("INTEGER", "DOUBLE"):
                values[name] = int(values[name])
        rows.append({"at": at, **values})
        if at - START > timedelta(days=3):
            break
    rows.sort(key=lambda row: row["at"])
    # Each row has a time of its own, because a window ends at the current row.
    return [row | {"at": row["at"] + timedelta(milliseconds=number % 50_000)}
            for number, row in enumerate(rows[:FLIGHTS])]


def quoted(text: str) -> str:
    """Quotes the names of the columns, as a stream with lower-case names needs."""
    for name in COLUMNS:
        text = text.replace(f"${name}", f's."{name}"')
    return text


# Expressions with their types. Where the languages differ, the second text is for DuckDB.
EXPRESSIONS: list[tuple[str, str, str | None]] = [
    ("$dep_delay + $arr_delay", "BIGINT", None),
    ("$dep_delay - 2 * $arr_delay", "BIGINT", None),
    ("$distance / 7", "BIGINT", "$distance // 7"),
    ("$dep_delay / 4", "BIGINT", "$dep_delay // 4"),
    ("$distance / $air_time", "DOUBLE", "$distance / $air_time"),
    ("MOD($distance, 10)", "BIGINT", "$distance % 10"),
    ("MOD($dep_delay, 7)", "BIGINT", "$dep_delay % 7"),
    ("ABS($dep_delay)", "BIGINT", None),
    ("FLOOR($air_time / 7)", "DOUBLE", None),
    ("CEIL($air_time / 7)", "DOUBLE", None),
    ("SQRT($air_time)", "DOUBLE", None),
    ("POWER($air_time, 2)", "DOUBLE", None),
    ("LN($air_time)", "DOUBLE", None),
    ("EXP($air_time / 100)", "DOUBLE", None),
    ("-$distance", "BIGINT", None),
    ("UPPER($carrier) || LOWER($origin)", "VARCHAR(16)", None),
    ("$carrier || '-' || $tailnum", "VARCHAR(16)", None),
    ("SUBSTRING($tailnum FROM 2 FOR 3)", "VARCHAR(8)", None),
    ("SUBSTRING($tailnum FROM 3)", "VARCHAR(8)", None),
    ("CHAR_LENGTH($tailnum)", "INTEGER", "LENGTH($tailnum)"),
    ("POSITION('A' IN $tailnum)", "INTEGER", "STRPOS($tailnum, 'A')"),
    ("TRIM(BOTH 'N' FROM $tailnum)", "VARCHAR(8)", "TRIM($tailnum, 'N')"),
    ("TRIM(LEADING 'N' FROM $tailnum)", "VARCHAR(8)", "LTRIM($tailnum, 'N')"),
    ("COALESCE($dep_delay, $arr_delay, -1)", "BIGINT", None),
    ("NULLIF($carrier, 'UA')", "VARCHAR(4)", None),
    ("CASE WHEN $dep_delay > 15 THEN 'late' WHEN $dep_delay IS NULL THEN 'gone' ELSE 'fine' END", "VARCHAR(4)", None),
    ("CASE $origin WHEN 'JFK' THEN 1 WHEN 'LGA' THEN 2 END", "INTEGER", None),
    ("CAST($distance AS VARCHAR(8))", "VARCHAR(8)", None),
    ("CAST($air_time AS DECIMAL(9,2)) * 1.5", "DECIMAL(12,3)", None),
    ("CAST($distance AS DOUBLE) / 3", "DOUBLE", None),
    ("$dep_delay BETWEEN 0 AND 10", "BOOLEAN", None),
    ("$dep_delay > $arr_delay OR $air_time > 200", "BOOLEAN", None),
    ("NOT ($origin = 'JFK' AND $dep_delay > 0)", "BOOLEAN", None),
    ("$carrier IN ('UA', 'AA', 'DL')", "BOOLEAN", None),
    ("$tailnum LIKE 'N%A'", "BOOLEAN", None),
    ("$tailnum LIKE 'N_3%'", "BOOLEAN", None),
    ("$dep_delay IS NULL", "BOOLEAN", None),
    ("$dep_delay IS DISTINCT FROM $arr_delay", "BOOLEAN", None),
    ("($dep_delay > 0) IS NOT TRUE", "BOOLEAN", None),
    ("EXTRACT(HOUR FROM s.ROWTIME)", "INTEGER", "EXTRACT(HOUR FROM s.moment)"),
    ("EXTRACT(MINUTE FROM s.ROWTIME)", "INTEGER", "EXTRACT(MINUTE FROM s.moment)"),
    ("EXTRACT(DAY FROM s.ROWTIME)", "INTEGER", "EXTRACT(DAY FROM s.moment)"),
]
CONDITIONS = [
    "$dep_delay > 30", "$dep_delay <= 0 AND $arr_delay > 0", "$dep_delay IS NULL", "$arr_delay IS NOT NULL",
    "$carrier = 'UA' OR $dest = 'BOS'", "NOT $carrier = 'UA'", "$dep_delay <> $arr_delay", "$air_time * 2 > $distance / 4",
    "$distance BETWEEN 500 AND 1000", "$distance NOT BETWEEN 500 AND 1000", "$carrier NOT IN ('UA', 'B6')",
    "$tailnum LIKE '%JB'", "$tailnum NOT LIKE 'N%'", "CHAR_LENGTH($tailnum) = 5", "COALESCE($dep_delay, 99) > 90",
    "$origin < $dest", "($dep_delay > 0) IS UNKNOWN", "CASE WHEN $origin = 'JFK' THEN $dep_delay ELSE $arr_delay END > 20",
]
AGGREGATES: list[tuple[str, str, str | None]] = [
    ("COUNT(*)", "BIGINT", None), ("COUNT($dep_delay)", "BIGINT", None), ("SUM($distance)", "BIGINT", None),
    ("SUM($dep_delay)", "BIGINT", None), ("MIN($arr_delay)", "INTEGER", None), ("MAX($arr_delay)", "INTEGER", None),
    ("AVG($air_time)", "DOUBLE", None), ("AVG($distance)", "INTEGER", "SUM($distance) // COUNT($distance)"),
    ("MAX($tailnum)", "VARCHAR(8)", None), ("SUM($air_time) / COUNT(*)", "DOUBLE", None),
    ("STDDEV_POP($air_time)", "DOUBLE", None), ("VAR_POP($air_time)", "DOUBLE", None),
]
WINDOWS = [("1 MINUTE", "'1' MINUTE"), ("15 MINUTE", "'15' MINUTE"), ("1 HOUR", "'1' HOUR"), ("1 DAY", "'1' DAY")]
KEYS = [[], ["carrier"], ["origin", "carrier"]]


class Query:
    """A query for the application, with the types of its columns, and the same for DuckDB."""

    def __init__(self, kinds: list[str], leat: str, duck: str) -> None:
        self.kinds, self.leat, self.duck = kinds, quoted(leat), quoted(duck)


def queries() -> Iterator[Query]:
    source = '"F_001" AS s'
    for text, kind, duck in EXPRESSIONS:
        yield Query(["INTEGER", kind], f"SELECT STREAM $flight, {text} FROM {source}",
                    f"SELECT $flight, {duck or text} FROM f AS s")
    for condition in CONDITIONS:
        duck = condition.replace("CHAR_LENGTH", "LENGTH").replace("IS UNKNOWN", "IS NULL").replace("/ 4", "// 4")
        yield Query(["INTEGER", "VARCHAR(8)"], f"SELECT STREAM $flight, $tailnum FROM {source} WHERE {condition}",
                    f"SELECT $flight, $tailnum FROM f AS s WHERE {duck}")
    for number, (aggregate, kind, duck) in enumerate(AGGREGATES):
        for keys in KEYS:
            for at in (number % 4, (number + 1) % 4):
                of_duck, of_leat = WINDOWS[at]
                names = "".join(f"${key}, " for key in keys)
                kinds = [COLUMNS[key] for key in keys] + [kind]
                having = " HAVING COUNT(*) > 1" if number % 3 == 0 else ""
                yield Query(
                    kinds, f"SELECT STREAM {names}{aggregate} FROM {source} "
                    f"GROUP BY {names}STEP(s.ROWTIME BY INTERVAL {of_leat}){having}",
                    f"SELECT {names}{duck or aggregate} FROM f AS s "
                    f"GROUP BY {names}TIME_BUCKET(INTERVAL {of_duck}, s.moment){having}")
    for number, (aggregate, kind, duck) in enumerate(AGGREGATES[:7]):
        for key in ("carrier", "origin"):
            for frame in ("RANGE INTERVAL '30' MINUTE PRECEDING", "RANGE INTERVAL '2' HOUR PRECEDING", "ROWS 3 PRECEDING"):
                between = frame.replace("PRECEDING", "PRECEDING AND CURRENT ROW").replace("RANGE", "RANGE BETWEEN")
                between = between.replace("ROWS", "ROWS BETWEEN")
                yield Query(["INTEGER", kind],
                            f"SELECT STREAM $flight, {aggregate} OVER (PARTITION BY ${key} {frame}) FROM {source}",
                            f"SELECT $flight, {duck or aggregate} OVER (PARTITION BY ${key} ORDER BY s.moment {between}) FROM f AS s")
    for minutes in (1, 5, 20):
        for kind in ("JOIN", "LEFT JOIN"):
            window = f"OVER (RANGE INTERVAL '{minutes}' MINUTE PRECEDING)"
            on = 'a."origin" = b."origin" AND a."dest" = b."dest" AND a."flight" < b."flight"'
            near = f"b.moment BETWEEN a.moment - INTERVAL {minutes} MINUTE AND a.moment + INTERVAL {minutes} MINUTE"
            yield Query(["INTEGER", "INTEGER"], f'SELECT STREAM a."flight", b."flight" FROM "F_001" {window} AS a '
                        f'{kind} "F_001" {window} AS b ON {on}',
                        f'SELECT a."flight", b."flight" FROM f AS a {kind} f AS b ON {on} AND {near}')


def case(number: int, rows: list[dict[str, Any]], some: list[Query], duck: duckdb.DuckDBPyConnection) -> dict[str, Any]:
    code, streams = [], {}
    for at, query in enumerate(some):
        columns = ", ".join(f'"c{index}" {kind}' for index, kind in enumerate(query.kinds))
        code.append(f'CREATE STREAM "S{at}" ({columns});\nCREATE PUMP "P{at}" AS INSERT INTO "S{at}" {query.leat};')
        found = duck.execute(query.duck).fetchall()
        value = lambda it: it if isinstance(it, (int, float, str, type(None))) else str(it)  # noqa: E731
        expected = [{f"c{index}": value(it) for index, it in enumerate(row)} for row in found]
        streams[f"S{at}"] = {"order": "any", "rows": expected}
    shown = lambda at: at.strftime("%Y-%m-%d %H:%M:%S.") + f"{at.microsecond // 1000:03}"  # noqa: E731
    records = [{"at": shown(row["at"]), "data": json.dumps({name: row[name] for name in COLUMNS})} for row in rows]
    columns = [{"name": name, "type": kind, "path": f"$.{name}"} for name, kind in COLUMNS.items()]
    return {"id": f"flights-{number}", "title": f"{len(some)} queries", "sql": "\n".join(code),
            "input": {"name_prefix": "F", "format": "JSON", "columns": columns, "records": records,
                      "clock": "2013-01-09 00:00:00.000"},
            "expected": {"streams": streams, "errors": []}}


def main(leat: str, archive: str) -> None:
    rows = flights(archive)
    duck = duckdb.connect()
    duck.execute("CREATE TABLE f (moment TIMESTAMP, " + ", ".join(f"{name} {kind}" for name, kind in COLUMNS.items()) + ")")
    duck.executemany(f"INSERT INTO f VALUES ({', '.join('?' * (len(COLUMNS) + 1))})", [list(row.values()) for row in rows])
    whole = list(queries())
    with tempfile.TemporaryDirectory() as directory:
        files = []
        for number, start in enumerate(range(0, len(whole), QUERIES_IN_CASE)):
            file = Path(directory, f"{number}.yaml")
            file.write_text(json.dumps(case(number, rows, whole[start:start + QUERIES_IN_CASE], duck)))
            files.append(str(file))
        print(f"{len(whole)} queries over {len(rows)} flights", flush=True)
        sys.exit(subprocess.run([leat, "sql", "test", *files]).returncode)


if __name__ == "__main__":
    main(*sys.argv[1:])
