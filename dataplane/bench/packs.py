"""Measures what packing saves, and what it costs: format level 2 beside the baseline, level 1. Needs go.

    e2e/.venv/bin/python dataplane/bench/packs.py sizes
    e2e/.venv/bin/python dataplane/bench/packs.py writes reads

The records are the flights of nycflights13 as JSON, and Leat verifies signatures.

sizes   One producer waits for each reply, for at most an hour. Ten idle minutes later, all segments are packed, and the
        records are checked.
writes  The p99 at half of the baseline's highest rate, in alternating rounds. Each round ends when packing has ended.
reads   One consumer reads the stream from its start. Then the start and the memory, also with a tenth of the records.
"""

import argparse
import contextlib
import shutil
import statistics
import time
from concurrent.futures import ThreadPoolExecutor, wait

from servers.harness import DATA
from servers.records import CONNECTIONS, MIB, Server, Traffic, alternating, prepare_records, serving

HIGHEST_RATE_SECONDS = 5
# In a shorter round, much of the packing would come after the writes.
ROUND_SECONDS = 40
# Until an idle shard has sealed its newest segment.
IDLE_SECONDS = 610


def fill(server: Server, megabytes: int) -> tuple[dict[str, float], list[tuple[float, int]]]:
    """Returns the result of the producer, and for each second the number of records and the bytes on disk."""
    samples = []
    with ThreadPoolExecutor() as threads:
        writing = threads.submit(server.write, server.traffic.requests(megabytes))
        while not writing.done():
            wait([writing], timeout=1)
            samples.append((server.metric("leat_shard_committed_records_total"), server.disk_bytes()))
    return writing.result(), samples


def sizes(traffics: list[Traffic], megabytes: int) -> None:
    with contextlib.ExitStack() as stack, ThreadPoolExecutor(3) as threads:
        contents = ["flights", "random", "encrypted"]
        servers = [stack.enter_context(serving(traffic, it)) for traffic in traffics for it in contents]
        results = list(threads.map(lambda server: fill(server, megabytes), servers))
        print(f"written; waiting {IDLE_SECONDS} s for the last packs", flush=True)
        time.sleep(IDLE_SECONDS)
        for server, (written, samples) in zip(servers, results, strict=True):
            server.wait_until_idle()
            if server.client("check", server.traffic.shards)["Checksum"] != written["Checksum"]:
                raise SystemExit(f"{server.traffic}, {server.content}: the records differ")
            packed, size = server.disk_bytes(), written["Bytes"]
            unpacked = packed + server.metric("leat_pack_saved_bytes_total")
            excess = max(disk - packed * records / samples[-1][0] for records, disk in samples)
            print(
                f"{server.traffic}, {server.content:9}: {size / 1e6:.0f} MB; {unpacked / size:5.2f} times that before"
                f" packing, {packed / size:.3f} after ({server.metric('leat_shard_disk_bytes') / size:.3f} by the"
                f" metric); {server.metric('leat_pack_segments_total'):.0f} packs;"
                f" up to {excess / server.traffic.shards / MIB:.0f} MiB more for each shard while writing",
                flush=True,
            )


def report(title: str, rounds: dict[Server, list[float]]) -> None:
    old, new = rounds.values()
    ratios = [after / before for before, after in zip(old, new, strict=True)]
    medians = f"baseline {statistics.median(old):7.1f}, with packing {statistics.median(new):7.1f}"
    ratio = f"{statistics.median(ratios):.2f} (rounds: {', '.join(f'{it:.2f}' for it in ratios)})"
    print(f"  {title:36} {medians}, ratio {ratio}", flush=True)


def writes(servers: list[Server], rounds: int) -> None:
    def highest_rate(server: Server, requests: int) -> float:
        seconds = server.write(requests, CONNECTIONS)["Seconds"]
        server.wait_until_idle()
        return requests / seconds

    requests = round(min(highest_rate(server, 2_000) for server in servers) * HIGHEST_RATE_SECONDS)
    rates: dict[Server, list[float]] = {server: [] for server in servers}
    for server in alternating(servers, 3):
        rates[server].append(highest_rate(server, requests))
    report("highest rate, requests/s", rates)
    rate, lags = round(statistics.median(rates[servers[0]]) / 2), []
    latencies: dict[Server, list[float]] = {server: [] for server in servers}
    for server in alternating(servers, rounds):
        latencies[server].append(server.write(rate * ROUND_SECONDS, CONNECTIONS, rate)["P99Milliseconds"])
        lags.append(server.wait_until_idle())
    report(f"p99 at {rate} requests/s, ms", latencies)
    print(f"  packing ended at most {max(lags):.1f} s after a round", flush=True)


def reads(servers: list[Server], rounds: int, megabytes: int) -> None:
    for total, added in [(0.1, 0.1), (1, 0.9)]:
        for server in servers:
            server.write(server.traffic.requests(megabytes * added))
            server.wait_until_idle()
        figures: list[dict[Server, list[float]]] = [{server: [] for server in servers} for _ in range(3)]
        starts, memory, speeds = figures
        for server in alternating(servers, rounds):
            server.kill()
            starts[server].append(server.start())
            server.wait_until_idle()
            memory[server].append(server.memory_mib())
            speeds[server].append(megabytes * total / server.client("read", server.traffic.shards)["Seconds"])
        for title, figure in zip(["start, ms", "idle memory, MiB", "read, MB/s"], figures, strict=True):
            report(f"{megabytes * total:.0f} MB: {title}", figure)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("parts", nargs="+", choices=["sizes", "writes", "reads"])
    parser.add_argument("--traffic", nargs="+", default=["4x500", "64x100", "1x1"], metavar="SHARDSxRECORDS")
    parser.add_argument("--megabytes", type=int, default=1_000, help="of records, for `sizes` and `reads`")
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    comparisons = [part for part in options.parts if part != "sizes"]
    traffics = list(map(Traffic.parse, options.traffic))
    prepare_records()
    if "sizes" in options.parts:
        sizes(traffics, options.megabytes)
    for part in comparisons:
        for traffic in traffics:
            print(f"{part}: {traffic}", flush=True)
            with (
                serving(traffic, flags=["--format-level=1"]) as old,
                serving(traffic, flags=["--format-level=2"]) as new,
            ):
                if part == "writes":
                    writes([old, new], options.rounds)
                else:
                    reads([old, new], options.rounds, options.megabytes)
    shutil.rmtree(DATA)


if __name__ == "__main__":
    main()
