"""Compares the results of the Nexmark queries in Leat, in Apache Flink, and for some in DataFusion as a batch.

    nexmark_differential.py LEAT    the program leat

Needs the Flink of e2e/flink/install.sh. The rows on which the other two agree become the expected rows of test cases, which
`leat sql test` runs.
"""

import json
import re
import subprocess
import sys
import tempfile
from collections import Counter
from datetime import datetime
from decimal import Decimal
from pathlib import Path

from e2e.clients.analytics import nexmark
from e2e.clients.analytics.flink_differential import flink_rows, time_text

EVENTS, PER_SECOND = 6_000, 100


def text(value: object) -> str:
    return time_text(value) if isinstance(value, datetime) else str(value)


def typed(value: str, kind: str) -> object:
    """The value of a text that Flink printed."""
    return {"BIGINT": int, "DECIMAL": Decimal, "TIMESTAMP": datetime.fromisoformat, "STRING": str}[kind](value)


def main(leat: str) -> None:
    with tempfile.TemporaryDirectory() as name:
        directory = Path(name)
        nexmark.generate(directory, EVENTS, PER_SECOND, files=1)
        tables = "".join(nexmark.source_table(it, nexmark.file_options(directory / it)) for it in nexmark.COLUMNS)
        queries = nexmark.QUERIES | {f"{name}-unlimited": query._replace(streaming=query.unlimited, has_batch=False)
                                     for name, query in nexmark.QUERIES.items() if query.unlimited}
        of_flink = flink_rows(tables, [(f"({it.columns})", it.streaming) for it in queries.values()], directory)
        batch, files = nexmark.batch_context(directory), []
        for (name, query), printed in zip(queries.items(), of_flink):
            names, kinds = zip(*re.findall(r"(\w+) ([A-Z]+)", query.columns))
            rows = [tuple(map(typed, row, kinds)) for row in printed]
            assert rows, name
            if query.has_batch:
                of_batch = [tuple(row.values()) for row in batch.sql(query.batch or query.streaming).to_pylist()]
                assert Counter(rows) == Counter(of_batch), (name, len(rows), len(of_batch), set(rows) ^ set(of_batch))
            lines = [(it, line) for it in query.tables for line in (directory / it / "0.json").read_text().splitlines()]
            records = [{"at": json.loads(line)["ts"], "stream": table, "data": line} for table, line in lines]
            tables = "".join(nexmark.source_table(it, f"'connector' = 'kinesis', 'stream' = '{it}'") for it in query.tables)
            expected = [{key: it if isinstance(it, int) else text(it) for key, it in zip(names, row)} for row in rows]
            files.append(directory / f"{name}.yaml")
            files[-1].write_text(json.dumps({
                "id": name, "title": f"{len(rows)} rows", "dialect": "Flink",
                "input": {"records": sorted(records, key=lambda it: it["at"]), "clock": "2024-02-01 00:00:00.000"},
                "sql": f"{tables}CREATE TABLE found ({query.columns}); INSERT INTO found {query.streaming};",
                "expected": {"streams": {"found": {"order": "any", "rows": expected}}}}))
        sys.exit(subprocess.run([leat, "sql", "test", *files], check=False).returncode)


if __name__ == "__main__":
    main(*sys.argv[1:])
