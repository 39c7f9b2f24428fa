"""Checks that delivered results have the counts and sums of the flights. Nothing removes duplicates.

flight_sums.py FLIGHTS DIRECTORY    DIRECTORY/legs has a row for each flight, and DIRECTORY/sums one for each window
"""

import sys
import time
from pathlib import Path

import duckdb

SETTLE_SECONDS = 2
WAIT_SECONDS = 300


def sums(folder: Path, flights: str) -> dict[str, tuple[int, int]]:
    """The number of flights and their distance, by carrier."""
    # Files that are being written are in a hidden folder.
    visible = (it for it in folder.rglob("*") if not any(part.startswith(".") for part in it.relative_to(folder).parts))
    files = [str(it) for it in visible if it.is_file()]
    if not files:
        return {}
    query = f"SELECT carrier, sum({flights}), sum(distance) FROM read_ndjson(?) GROUP BY ALL"
    return {carrier: (count, distance) for carrier, count, distance in duckdb.execute(query, [files]).fetchall()}


def main(flights: str, directory: str) -> None:
    rows = duckdb.execute("SELECT carrier, count(*), sum(distance) FROM read_csv(?) GROUP BY ALL", [flights])
    wanted = {carrier: (count, distance) for carrier, count, distance in rows.fetchall()}
    total = sum(count for count, _ in wanted.values())
    folders = [(Path(directory, "legs"), "1"), (Path(directory, "sums"), "flights")]
    deadline = time.monotonic() + WAIT_SECONDS
    for folder, counted in folders:
        while sum(count for count, _ in sums(folder, counted).values()) < total and time.monotonic() < deadline:
            time.sleep(0.5)
    time.sleep(SETTLE_SECONDS)
    for folder, counted in folders:
        found = sums(folder, counted)
        assert found == wanted, f"{folder.name} has {found}, and the flights have {wanted}"


main(*sys.argv[1:])
