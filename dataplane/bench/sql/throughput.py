"""Compares the throughput and the memory of Nexmark's queries with Apache Flink and with DataFusion.

    e2e/setup.sh && e2e/flink/install.sh && cargo build --release -p dataplane
    e2e/.venv/bin/python dataplane/bench/sql/throughput.py [--events N] [--rounds N] [--without-flink] [QUERY ...]

All three read the same JSON, on all processors. Each round runs them one after the other; a figure is the median.

- Leat reads streams of two shards from disk, and writes its results durably to a stream. The time is from the start of the
  process to the last result. The number of results must be that of DataFusion.
- Flink reads two files for each table from the page cache, with parallelism 2, state on a heap of 1 GiB, and no checkpoints.
  It discards its results. The same JVM first runs the job on a fifth of the events. The time of a job without events is subtracted.
- DataFusion reads the same files as one batch, and writes its results to files as JSON, without a flush.
"""

import argparse
import shutil
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple

from server import ROOT, SHARDS, WORK, Leat, application, batches, kinesis_options, peak_mebibytes, stream

sys.path.append(str(ROOT / "e2e/clients"))
import nexmark  # noqa: E402

EVENTS_PER_SECOND = 100_000
# It ends all windows. Only q0 and q1 return a row for it.
LAST_RECORD = b'{"ts":"2024-01-03 00:00:00.000"}'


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

        parts = zip(batches(lines("person"), 500), batches(lines("auction"), 1_500), batches(lines("bid"), 23_000))
        for part in parts:
            for table, records in zip(counts, part):
                counts[table] += len(records)
                for batch in batches(records):
                    leat.put(table, batch)
        for table in counts:
            leat.put(table, [LAST_RECORD] * SHARDS)
    return counts


def run_leat(name: str, records: int, rows: int) -> Run:
    query = nexmark.QUERIES[name]
    code = "".join(nexmark.source_table(table, kinesis_options(table)) for table in query.tables)
    code += f"CREATE TABLE found ({query.columns}) WITH ({kinesis_options('found')}); INSERT INTO found {query.streaming};"
    with Leat([stream("found"), application(name, {"dialect": "Flink", "code": code})]) as leat:
        leat.wait_for("records", records)
        run = Run(leat.wait_for("rows", rows), leat.peak_mebibytes())
        # The windows of the last record can have results, too.
        assert leat.metric("rows") <= rows + 5 and leat.metric("late") == leat.metric("refused") == 0, name
        leat.delete_application(name)
        leat.call("DeleteStream", {"StreamName": "found"})
        time.sleep(1)
    return run


def run_flink(name: str) -> Run:
    query, scripts = nexmark.QUERIES[name], []
    for files in ("warm", "empty", "events"):
        code = "".join(nexmark.source_table(it, nexmark.file_options(WORK / files / it)) for it in query.tables)
        code += f"CREATE TABLE found ({query.columns}) WITH ('connector' = 'blackhole'); INSERT INTO found {query.streaming};"
        scripts.append(WORK / f"{files}.sql")
        scripts[-1].write_text(code)
    command = ["java", "-Xmx1g", "--add-opens=java.base/java.util=ALL-UNNAMED", "-cp", f"{ROOT}/target/flink/home/lib/*",
               Path(__file__).with_name("TimeJobs.java"), *scripts]
    output = subprocess.run(command, check=True, text=True, stdout=subprocess.PIPE).stdout
    _, empty, full = [int(line) for line in output.splitlines() if line.isdigit()]
    return Run((full - empty) / 1_000, peak_mebibytes(output))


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
    parser.add_argument("--events", type=int, default=10_000_000, help="a multiple of 500")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--without-flink", action="store_true")
    parser.add_argument("queries", nargs="*", default=["q0", "q1", "q3", "q5", "q7", "q8", "q11"])
    arguments = parser.parse_args()
    shutil.rmtree(WORK, ignore_errors=True)
    for files, events in [("events", arguments.events), ("warm", arguments.events // 5), ("empty", 0)]:
        nexmark.generate(WORK / files, events, EVENTS_PER_SECOND, SHARDS)
    counts = load(WORK / "events")
    print("query  records/s  MiB  Flink's records/s  MiB  ratios: throughput  memory  DataFusion's records/s  ratio")
    for name in arguments.queries:
        records, rounds = sum(counts[table] for table in nexmark.QUERIES[name].tables), []
        for _ in range(arguments.rounds):
            batch, rows = run_datafusion(name)
            leat = run_leat(name, records, rows)
            flink = Run(float("nan"), float("nan")) if arguments.without_flink else run_flink(name)
            rounds.append([records / leat.seconds, leat.mebibytes, records / flink.seconds, flink.mebibytes,
                           flink.seconds / leat.seconds, leat.mebibytes / flink.mebibytes, records / batch, batch / leat.seconds])
        medians = map(statistics.median, zip(*rounds))
        print("{:5} {:10,.0f} {:4.0f} {:18,.0f} {:4.0f} {:19.1f} {:7.3f} {:23,.0f} {:6.2f}".format(name, *medians), flush=True)
    shutil.rmtree(WORK)


if __name__ == "__main__":
    main()
