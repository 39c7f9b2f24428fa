"""Measures the delay of results, checkpoints and recovery, and SQL applications at ten times the usual size.

    cargo build --release -p dataplane && python3 dataplane/bench/sql/state.py [NAME ...]

The names, by default all of them:

- latency: the time from sending a record until a client that polls has its result. Both are durable by then.
- recovery: a window with 1 GB of state and a checkpoint every two seconds. After `kill -9`, the time from the start of the
  process until a new record of a known key is processed, and until the window has ended with all its results.
- keys: a window with 1 and with 10 million keys in random order. A fifth of them come a second time.
- week: a sliding window of an hour and one of a minute over the records of 17 hours and of a week. Needs faketime.
- rows: 500 and 5,000 rows of 1 MB that pass through a join, whose window has 200 of them.
- held_rows: 200 and 2,000 such rows that are all in the window at once. Beside it, the same bytes in plain files.

The last four run with --memory-analytics 128, and with both sizes in turn, three times. The ratio is that of the median
times. Memory is the largest resident size of the whole process.
"""

import json
import shutil
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any, NamedTuple

from server import SHARDS, WORK, Leat, application, batches, kinesis_options, stream, wait

TABLES = f"""CREATE TABLE events (k BIGINT, v STRING, ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '1' SECOND)
    WITH ({kinesis_options("events")});
    CREATE TABLE found (k BIGINT, n BIGINT) WITH ({kinesis_options("found")});"""
BY_KEY = "FROM TABLE(TUMBLE(TABLE events, DESCRIPTOR(ts), INTERVAL '1' DAY)) GROUP BY k, window_start, window_end"
STREAMS = [stream("events", retentionPeriodHours=200), stream("found")]
# It ends the windows, and has no results.
LAST_RECORD = b'{"ts":"2024-01-05 00:00:00"}'
MEMORY = ("--memory-analytics", "128")
ROUNDS = 3


def event(number: int, value: bytes = b"", second: int = 0) -> bytes:
    """An event whose key is a function of the number, in no order."""
    return b'{"k":%d,"v":"%s","ts":"2024-01-01 00:%02d:%02d"}' % (number * 2_654_435_761 % 2**32, value, *divmod(second, 60))


def flink_sql(query: str, **spec: object) -> dict[str, Any]:
    return application("bench", {"dialect": "Flink", "code": f"{TABLES} INSERT INTO found {query};"}, **spec)


def load(records: Iterable[bytes], per_request: int = 500, environment: dict[str, str] | None = None) -> None:
    with Leat(STREAMS, environment=environment) as leat:
        for batch in batches(records, per_request):
            leat.put("events", batch)


class Job(NamedTuple):
    """An application for the records that were loaded last."""

    title: str
    app: dict[str, Any]
    results: int


def catch_up(job: Job, data: Path) -> float:
    """Runs an application on a data directory until it has its results, and returns the seconds."""
    data.rename(WORK / "data")
    with Leat([*STREAMS, job.app], *MEMORY) as leat:
        seconds = leat.wait_for("sql_rows", job.results)
        assert leat.metric("sql_rows") == job.results
        print(f"{job.title}: {seconds:.2f} s, {leat.peak_mebibytes():.0f} MiB", flush=True)
        leat.delete_application("bench")
        leat.delete_stream("found")
    (WORK / "data").rename(data)
    return seconds


def compare(prepare: Callable[[int], Job], size: int) -> None:
    jobs = [(prepare(count), (WORK / "data").rename(WORK / str(count))) for count in (size, 10 * size)]
    print_ratio("Leat", [[catch_up(*job) for job in jobs] for _ in range(ROUNDS)])


def print_ratio(what: str, rounds: list[list[float]]) -> None:
    small, large = (statistics.median(times) for times in zip(*rounds, strict=True))
    print(f"{what}: {small:.2f} and {large:.2f} s; ten times the size takes {large / small:.1f} times as long", flush=True)


def latency() -> None:
    with Leat([*STREAMS, flink_sql("SELECT k, k + 1 FROM events")]) as leat:
        leat.call("UpdateShardCount", {"StreamName": "found", "TargetShardCount": 1, "ScalingType": "UNIFORM_SCALING"})
        wait(lambda: b'"ACTIVE"' in leat.call("DescribeStreamSummary", {"StreamName": "found"}))
        start = {"StreamName": "found", "ShardId": f"shardId-{SHARDS:012}", "ShardIteratorType": "LATEST"}
        iterator, puts, results = json.loads(leat.call("GetShardIterator", start))["ShardIterator"], [], []
        for number in range(3_000):
            records: list[Any] = []
            sent = time.monotonic()
            leat.put("events", [event(number)])
            puts.append(time.monotonic() - sent)
            while not records:
                assert time.monotonic() < sent + 10
                reply = json.loads(leat.call("GetRecords", {"ShardIterator": iterator}))
                iterator, records = reply["NextShardIterator"], reply["Records"]
            results.append(time.monotonic() - sent)
            time.sleep(0.002)
    for what, times in [("record to result", results), ("the write alone", puts)]:
        percentiles = statistics.quantiles(times, n=100)
        print(f"{what}: p50 {1_000 * percentiles[49]:.1f} ms, p99 {1_000 * percentiles[98]:.1f} ms")


def recovery() -> None:
    keys, value = 4_000_000, b"x" * 200
    app = flink_sql(f"SELECT k, CHAR_LENGTH(LAST_VALUE(v)) {BY_KEY}", checkpointing={"intervalSeconds": 2, "minPauseSeconds": 0})
    pauses, times = set(), set()
    with Leat([*STREAMS, app]) as leat:
        for number, batch in enumerate(batches(event(number, value) for number in range(keys))):
            leat.put("events", batch)
            if number % 100 == 0:
                pauses.add(leat.metric("sql_checkpoint_pause_seconds"))
                times.add(leat.metric("sql_checkpoint_seconds"))
        leat.wait_for("sql_records", keys)
        leat.wait_for("sql_checkpoints", int(leat.metric("sql_checkpoints")) + 2)
    size = sum(file.stat().st_size for file in (WORK / "data/analytics").glob("*/checkpoints/*/*"))
    print(f"{len(pauses) - 1} checkpoints: pause at most {1_000 * max(pauses):.2f} ms, durable after at most {max(times):.1f} s")
    with Leat([*STREAMS, app]) as leat:
        leat.put("events", [event(0, value)])
        first = leat.wait_for("sql_records", 1)
        leat.put("events", [LAST_RECORD] * SHARDS)
        last = leat.wait_for("sql_rows", keys)
        print(f"recovery with {size / 1e9:.2f} GB: a record is processed after {first:.2f} s, all {keys:,} results after {last:.2f} s")


def keys() -> None:
    def prepare(count: int) -> Job:
        load(event(number % count) for number in range(count * 6 // 5))
        load([LAST_RECORD] * SHARDS)
        return Job(f"{count:,} keys", flink_sql(f"SELECT k, COUNT(*) {BY_KEY}"), count)

    compare(prepare, 1_000_000)


def week() -> None:
    code = """CREATE STREAM "SUMS" ("k" BIGINT, "n" BIGINT); CREATE STREAM "FOUND" ("k" BIGINT, "n" BIGINT);
        CREATE PUMP P1 AS INSERT INTO "SUMS" SELECT STREAM "k", COUNT(*) OVER (PARTITION BY "k" RANGE INTERVAL '1' HOUR PRECEDING) FROM "IN_001";
        CREATE PUMP P2 AS INSERT INTO "FOUND" SELECT STREAM "k", MAX("n") FROM "SUMS" GROUP BY "k", STEP("SUMS".ROWTIME BY INTERVAL '1' MINUTE);"""
    schema = {"format": {"json": {}}, "columns": [{"name": "k", "sqlType": "BIGINT"}]}
    app = application("bench", {"code": code, "outputs": [{"name": "FOUND", "stream": {"name": "found"}}], "inputs": [
        {"namePrefix": "IN", "stream": {"name": "events"}, "startingPosition": "TRIM_HORIZON", "schema": schema}]})
    library = subprocess.run(["faketime", "-m", "now", "printenv", "LD_PRELOAD"], check=True, text=True, stdout=subprocess.PIPE).stdout

    def prepare(hours: int) -> Job:
        # The server receives the records of each hour while its clock is at the start of that hour.
        for hour in range(hours):
            start = time.strftime("@%Y-%m-%d %H:00:00", time.localtime(time.time() - 3_600 * (hours + 1 - hour)))
            clock = {"LD_PRELOAD": library.strip(), "FAKETIME": start, "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
            load((event(1_000 * hour + number % 2_000) for number in range(50_000)), environment=clock)
        return Job(f"{hours} hours, {hours * 50_000:,} records", app, hours * 2_000)

    compare(prepare, 17)


def join_of_large_rows(count: int, seconds_per_request: int) -> Job:
    load((event(number // 2, b"x" * 1_000_000, number // 4 * seconds_per_request) for number in range(count)), per_request=4)
    load([LAST_RECORD] * SHARDS)
    query = """SELECT a.k, CHAR_LENGTH(a.v) + CHAR_LENGTH(b.v) FROM events a JOIN events b
        ON a.k = b.k AND a.ts BETWEEN b.ts - INTERVAL '50' SECOND AND b.ts"""
    return Job(f"{count:,} rows of 1 MB", flink_sql(query), 2 * count)


def rows() -> None:
    compare(lambda count: join_of_large_rows(count, 1), 500)


def held_rows() -> None:
    def write_and_read(megabytes: int) -> float:
        files, data, start = [WORK / f"{number}.plain" for number in range(megabytes // 16)], bytes(16_000_000), time.monotonic()
        for file in files:
            file.write_bytes(data)
        for file in files:
            file.read_bytes()
            file.unlink()
        return time.monotonic() - start

    compare(lambda count: join_of_large_rows(count, 0), 200)
    # Both sides of the join keep each row.
    print_ratio("plain files", [[write_and_read(400), write_and_read(4_000)] for _ in range(ROUNDS)])


def main() -> None:
    benchmarks = {benchmark.__name__: benchmark for benchmark in (latency, recovery, keys, week, rows, held_rows)}
    for name in sys.argv[1:] or benchmarks:
        shutil.rmtree(WORK, ignore_errors=True)
        WORK.mkdir(parents=True)
        benchmarks[name]()
    shutil.rmtree(WORK)


if __name__ == "__main__":
    main()
