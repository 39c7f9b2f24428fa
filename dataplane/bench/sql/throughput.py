"""Compares the throughput and the memory of Nexmark's queries with Apache Flink and with DataFusion.

    e2e/setup.sh && e2e/flink/install.sh && cargo build --release -p dataplane
    e2e/.venv/bin/python dataplane/bench/sql/throughput.py [--events N] [--without-flink | --plot FILE] [QUERY ...]

All read the same JSON, one after the other, on all processors. Each must return the same number of results. Results that
change are written as debezium-json. Their number depends on the order of the records, so such a job ends with its last write.

- Leat reads streams of two shards from disk, and writes its results durably to a stream. The time is from
  StartApplication to the last result: the median of the runs after a first one. Memory is the peak of the whole process,
  server included, with --memory-tail 8.
- Flink runs the same job on the same streams with its connector for Kinesis: parallelism 2, state on a heap of 1 GiB, no
  checkpoints. The time is from its first read to the last result. Memory is the peak of the JVM plus that of the
  server. The same JVM first runs the job for up to 15 seconds.
- Flink on files is its best case: it reads the page cache and discards its results. The same JVM first runs the job on a
  fifth of the events. The time of a job without events is subtracted.
- DataFusion, for the queries that it has, reads the files as one batch, and writes its results to files, without a flush. It runs in turn with Leat,
  because the speed of a machine drifts. The median of the ratios counts.
"""

import argparse
import math
import shutil
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import NamedTuple

from server import ANALYTICS, ROOT, SHARDS, WORK, Leat, application, batches, kinesis_options, peak_mebibytes, stream, wait

sys.path.append(str(ROOT))
from dataplane.bench.plot import Column, write_bars  # noqa: E402
from e2e.clients.analytics import nexmark  # noqa: E402

# From e2e/flink/install.sh. The runtime in target/flink has no optimising compiler.
JAVA = str(next(Path("/usr/lib/jvm").glob("java-17-openjdk-*/bin/java"), "java"))
EVENTS_PER_SECOND = 10_000
# It ends all windows. Only q0 and q1 return a row for it at once.
LAST_RECORD = b'{"ts":"2024-01-03 00:00:00.000"}'
LAST_ROWS_MAX = 5
WARM_SECONDS = 15
# A job has ended if it has read all records, and then writes nothing for so long.
QUIET_SECONDS = {"Leat": 0.5, "Flink": 5}
RATIOS = "{} {:.1f} times Flink, with {:.3f} of its memory; {:.1f} times Flink on files"
SMALL_TAIL = ("--memory-tail", "8")
FLINK_SOURCE = "'scan.shard-assigner' = 'uniform', 'scan.shard.getrecords.intervalmillis' = '1'"
FLINK_SINK = "'sink.flush-buffer.timeout' = '100'"
SUBJECTS = {
    "q0": "copy", "q1": "calculate", "q2": "filter", "q3": "interval join", "q5": "hopping windows, top item",
    "q7": "join with a maximum", "q8": "window join", "q9": "join, highest bid", "q10": "format times", "q11": "sessions",
    "q14": "calculate and filter", "q15": "distinct counts of a day", "q16": "distinct counts of a channel",
    "q17": "totals of an auction", "q18": "last bid", "q19": "ten highest bids", "q20": "join without a limit",
    "q21": "regular expression", "q22": "split a text",
}
PLOT_COLUMNS = [
    Column("thousand\nrecords/s", ",.0f"), Column("times Flink on\nthe same streams", ".1f", parity=1),
    Column("times Flink\nfrom files", ".1f", parity=1), Column("times DataFusion,\nfile to file", ".2f", parity=1),
    Column("share of\nFlink's memory", ".2f"),
]


class Run(NamedTuple):
    seconds: float
    mebibytes: float


def load(files: Path) -> dict[str, int]:
    """Puts the events into streams in the order of their times. Returns the number of records of each."""
    counts = dict.fromkeys(nexmark.COLUMNS, 0)
    with Leat([stream(table) for table in counts]) as leat, ExitStack() as stack:
        def lines(table: str) -> Iterator[bytes]:
            opened = [stack.enter_context(file.open("rb")) for file in sorted((files / table).iterdir())]
            return (line for lines in zip(*opened) for line in lines)

        for part in zip(batches(lines("person"), 100), batches(lines("auction"), 300), batches(lines("bid"), 4_600)):
            for table, records in zip(counts, part):
                counts[table] += len(records)
                for batch in batches(records):
                    leat.put(table, batch)
        for table in counts:
            leat.put(table, [LAST_RECORD] * SHARDS)
    return counts


def result_format(name: str) -> str:
    return "'format' = 'debezium-json'" if nexmark.QUERIES[name].changes else "'format' = 'json'"


def time_of_last_change(count: Callable[[], float], quiet_seconds: float, end: float = math.inf) -> float:
    last, changed = count(), time.monotonic()
    while time.monotonic() < min(changed + quiet_seconds, end):
        time.sleep(0.01)
        if (now := count()) != last:
            last, changed = now, time.monotonic()
    return changed


def job(name: str, sources: dict[str, str], sink: str) -> str:
    """The statements of a query, whose tables have these options."""
    query = nexmark.QUERIES[name]
    tables = "".join(nexmark.source_table(table, sources[table]) for table in query.tables)
    return f"{tables} CREATE TABLE found ({query.columns}) WITH ({sink}); INSERT INTO found {query.streaming}"


def run_leat(name: str, records: int, runs: int) -> tuple[Run, int, float | None]:
    """Also returns the number of results, and the speed as a multiple of DataFusion's, which runs after each run of Leat."""
    query = nexmark.QUERIES[name]
    code = job(name, {table: kinesis_options(table) for table in nexmark.COLUMNS}, f"{kinesis_options('found')}, {result_format(name)}")
    anew = {"ApplicationRestoreConfiguration": {"ApplicationRestoreType": "SKIP_RESTORE_FROM_SNAPSHOT"}}
    app, times, ratios = {"ApplicationName": name}, [], []
    with Leat([stream("found"), application(name, {"dialect": "Flink", "code": code}, state="Stopped")], *SMALL_TAIL) as leat:
        for _ in range(1 + runs):
            read, written, start = leat.metric("sql_records"), leat.metric("sql_rows"), time.monotonic()
            leat.call(f"{ANALYTICS}.StartApplication", app | {"RunConfiguration": anew})
            leat.wait_for("sql_records", read + records)
            times.append(time_of_last_change(lambda: leat.metric("sql_rows"), QUIET_SECONDS["Leat"]) - start)
            leat.call(f"{ANALYTICS}.StopApplication", app)
            wait(lambda: b'"READY"' in leat.call(f"{ANALYTICS}.DescribeApplication", app))
            rows = int(leat.metric("sql_rows") - written)
            assert leat.metric("sql_late") == leat.metric("sql_refused") == 0, name
            if query.has_batch:
                seconds, batch_rows = run_datafusion(name)
                ratios.append(seconds / times[-1])
                assert 0 <= rows - batch_rows <= LAST_ROWS_MAX, (name, rows, batch_rows)
        run = Run(statistics.median(times[1:]), leat.peak_mebibytes())
        leat.delete_application(name)
        leat.delete_stream("found")
    return run, rows, statistics.median(ratios[1:]) if ratios else None


class Flink:
    def __init__(self, process: "subprocess.Popen[str]") -> None:
        self.process = process

    def call(self, command: str) -> int:
        assert self.process.stdin and self.process.stdout
        print(" ".join(command.split()), file=self.process.stdin, flush=True)
        return next(int(line) for line in self.process.stdout if line.strip().isdigit())

    def peak_mebibytes(self) -> float:
        return peak_mebibytes(Path(f"/proc/{self.process.pid}/status").read_text())


@contextmanager
def start_flink() -> Iterator[Flink]:
    libraries = f"{ROOT}/target/flink/home/lib/*:{ROOT}/e2e/flink/target/page-views.jar"
    command = [JAVA, "-Xmx1g", "--add-opens=java.base/java.util=ALL-UNNAMED", "-cp", libraries, str(Path(__file__).with_name("RunJobs.java"))]
    with subprocess.Popen(command, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        try:
            yield Flink(process)
        finally:
            process.kill()


def run_flink(name: str, rows: int) -> tuple[Run, float]:
    """Also returns the memory of the server."""
    with Leat([stream("found")], *SMALL_TAIL) as leat, start_flink() as flink:
        server = (f"'aws.region' = 'us-east-1', 'aws.endpoint' = 'http://127.0.0.1:{leat.connection.port}', "
                  "'aws.credentials.provider' = 'BASIC', 'aws.credentials.basic.accesskeyid' = 'any', 'aws.credentials.basic.secretkey' = 'any'")
        sources = {table: f"{kinesis_options(table)}, {server}, {FLINK_SOURCE}, 'format' = 'json'" for table in nexmark.COLUMNS}
        code = job(name, sources, f"'connector' = 'kinesis', 'stream' = 'found', {server}, {FLINK_SINK}, {result_format(name)}")

        def run(seconds_max: float) -> float:
            reads, written = leat.metric("shard_reads"), leat.metric("shard_committed_records")
            flink.call(code)
            wait(lambda: reads < leat.metric("shard_reads"))
            start = time.monotonic()

            def count() -> float:
                return leat.metric("shard_committed_records") - written

            changes = nexmark.QUERIES[name].changes
            # Whatever the order of the records, Flink writes about as many changes as Leat.
            wait(lambda: (rows / 2 if changes else rows - LAST_ROWS_MAX) <= count() or start + seconds_max < time.monotonic())
            end = time_of_last_change(count, QUIET_SECONDS["Flink"], start + seconds_max) if changes else time.monotonic()
            seconds = end - start
            flink.call("cancel")
            # Its last requests end.
            time.sleep(1)
            return seconds

        run(WARM_SECONDS)
        result = Run(run(float("inf")), flink.peak_mebibytes()), leat.peak_mebibytes()
        leat.delete_stream("found")
    return result


def run_flink_on_files(name: str) -> float:
    seconds = {}
    with start_flink() as flink:
        for files in ("warm", "empty", "events"):
            flink.call(job(name, {it: nexmark.file_options(WORK / files / it) for it in nexmark.COLUMNS}, "'connector' = 'blackhole'"))
            seconds[files] = flink.call("wait") / 1_000
    return seconds["events"] - seconds["empty"]


def run_datafusion(name: str) -> tuple[float, int]:
    """Returns the seconds and the number of rows."""
    query, context = nexmark.QUERIES[name], nexmark.batch_context(WORK / "events")
    start = time.monotonic()
    rows = context.sql(f"COPY ({query.batch or query.streaming}) TO '{WORK}/found/' STORED AS JSON").to_pylist()[0]["count"]
    seconds = time.monotonic() - start
    shutil.rmtree(WORK / "found")
    return seconds, rows


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--events", type=int, default=3_000_000, help="a multiple of 500")
    flink_options = parser.add_mutually_exclusive_group()
    flink_options.add_argument("--without-flink", action="store_true")
    flink_options.add_argument("--plot", type=Path, help="draws the results into this SVG file")
    parser.add_argument("--runs", type=int, default=5, help="of Leat")
    parser.add_argument("queries", nargs="*", default=sorted(nexmark.QUERIES, key=lambda name: int(name[1:])))
    arguments = parser.parse_args()
    shutil.rmtree(WORK, ignore_errors=True)
    for files, events in [("events", arguments.events), ("warm", arguments.events // 5), ("empty", 0)]:
        nexmark.generate(WORK / files, events, EVENTS_PER_SECOND, SHARDS)
    counts = load(WORK / "events")
    all_ratios, plotted = [], {}
    for name in arguments.queries:
        records = sum(counts[table] for table in nexmark.QUERIES[name].tables)
        (seconds, mebibytes), rows, of_batch = run_leat(name, records, arguments.runs)
        batch = f"; {of_batch:.2f} times DataFusion" if of_batch else ""
        print(f"{name}: {records / seconds:,.0f} records/s, {rows:,} results, {mebibytes:.0f} MiB{batch}", flush=True)
        if not arguments.without_flink:
            flink, server = run_flink(name, rows)
            all_ratios.append((flink.seconds / seconds, mebibytes / (flink.mebibytes + server), run_flink_on_files(name) / seconds))
            print(RATIOS.format("   ", *all_ratios[-1]), flush=True)
            on_streams, memory, on_files = all_ratios[-1]
            plotted[f"{name}, {SUBJECTS[name]}"] = [records / seconds / 1_000, on_streams, on_files, of_batch, memory]
    if all_ratios:
        print(RATIOS.format("geometric mean:", *map(statistics.geometric_mean, zip(*all_ratios))))
    if arguments.plot:
        write_bars(arguments.plot, PLOT_COLUMNS, plotted)
    shutil.rmtree(WORK)


if __name__ == "__main__":
    main()
