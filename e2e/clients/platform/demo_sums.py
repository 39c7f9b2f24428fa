"""Checks that the Parquet files of `leat demo` have the same sums as the results of its application.

demo_sums.py DIRECTORY RESULTS    RESULTS has a JSON object for each minute
"""

import json
import sys
import time
from decimal import Decimal

import duckdb

QUERY = """SELECT strftime(date_trunc('minute', sold_at::TIMESTAMP) + INTERVAL 1 MINUTE, '%Y-%m-%d %H:%M:%S'),
    count(*), sum(price) FROM read_parquet(?) WHERE made_up GROUP BY ALL"""


def main(directory: str, results: str) -> None:
    rows = [json.loads(line, parse_float=Decimal) for line in results.splitlines()]
    wanted = {(row["window_end"], row["sold"], row["revenue"]) for row in rows}
    assert wanted, "the application has no results"
    duckdb.execute("SET TimeZone = 'UTC'")
    deadline = time.monotonic() + 60
    # The files of the last minute can follow its result.
    while not wanted <= (found := set(duckdb.execute(QUERY, [f"{directory}/*/*.parquet"]).fetchall())):
        assert time.monotonic() < deadline, f"the application has {wanted}, and the files have {found}"
        time.sleep(1)


main(*sys.argv[1:])
