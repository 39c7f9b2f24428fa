#!/usr/bin/env python3
"""Measures the renewal of 10,000 leases beside DynamoDB Local. Needs go, java and mvn.

    cargo build --release -p dataplane && dataplane/bench/leases.py

All servers are warmed up first. Each round then measures all of them, in alternating order, and a ratio is the median
of the ratios of the rounds. Leat verifies signatures; DynamoDB Local cannot. Finally, Leat gets the load of the KCL:
each lease is renewed every 3.3 seconds.
"""

import argparse
import shutil
import statistics
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from servers.harness import DATA, ROOT, WORK, Command, free_ports, prepare_work, processor_seconds, run, running
from servers.kinesis import standalone_command

CLIENT, LOCAL = WORK / "leases", ROOT / "e2e/clients/sdk/dynamodb"
LEASES, CONNECTIONS = 10_000, 64
WARM_UP_SECONDS, ROUND_SECONDS = 60, 10


def local_command(port: int, *storage: str) -> Command:
    libraries, main = LOCAL / "target/lib", "software.amazon.dynamodb.services.local.main.ServerRunner"
    java = ["java", f"-Dsqlite4java.library.path={libraries}", "-cp", f"{libraries}/*"]
    return [*java, main, "-disableTelemetry", "-port", str(port), *storage]


def renew(port: int, connections: int, seconds: int, interval: str = "0") -> tuple[float, float]:
    """Returns renewals per second, and their p99 in milliseconds."""
    rate, p99 = run(CLIENT, f"http://127.0.0.1:{port}", str(LEASES), str(connections), f"{seconds}s", interval).split()
    return float(rate), float(p99)


def compare(ports: dict[str, int], connections: int, rounds: int) -> None:
    rates: dict[str, list[float]] = {name: [] for name in ports}
    for number in range(rounds):
        for name in reversed(ports) if number % 2 else ports:
            rates[name].append(renew(ports[name], connections, ROUND_SECONDS)[0])
    for name, own in rates.items():
        ratio = statistics.median(leat / rate for leat, rate in zip(rates["Leat"], own, strict=True))
        figures = f"{statistics.median(own):6.0f} renewals/s ({min(own):.0f} to {max(own):.0f})"
        print(f"{connections:2} connections  {name:<16} {figures}; Leat has {ratio:.2f} times as many", flush=True)


def disk_mib() -> int:
    # du fails if a file is deleted while it counts.
    return int(subprocess.run(["du", "-sm", DATA / "leat"], capture_output=True).stdout.split()[0])


def steady(port: int, process: int, minutes: int) -> None:
    with ThreadPoolExecutor() as threads:
        renewing = threads.submit(renew, port, CONNECTIONS, 60 * minutes, "3.3s")
        for minute in range(minutes):
            started, before, sizes = time.monotonic(), processor_seconds([process]), []
            while time.monotonic() < started + 60:
                sizes.append(disk_mib())
                time.sleep(0.5)
            load = (processor_seconds([process]) - before) / (time.monotonic() - started)
            print(f"minute {minute + 1}: {load:.2f} processors, {min(sizes)} to {max(sizes)} MiB of disk", flush=True)
    print("{:.0f} renewals/s with a p99 of {:.1f} ms".format(*renewing.result()))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3, help="0 leaves the comparison out")
    parser.add_argument("--minutes", type=int, default=5, help="the duration of the KCL's load")
    options = parser.parse_args()
    prepare_work()
    run("go", "build", "-C", ROOT / "dataplane/bench/clients", "-o", CLIENT, "./leases")
    run("mvn", "-q", "-B", "-f", LOCAL, "dependency:copy-dependencies")
    leat, disk, memory = free_ports(3)
    ports = {"Leat": leat, "Local on disk": disk, "Local in memory": memory}
    peers = {disk: local_command(disk, "-dbPath", str(DATA)), memory: local_command(memory, "-inMemory")}
    with running({leat: standalone_command(leat)}) as [process]:
        if options.rounds:
            with running(peers):
                for port in ports.values():
                    renew(port, CONNECTIONS, WARM_UP_SECONDS)
                for connections in (CONNECTIONS, 1):
                    compare(ports, connections, options.rounds)
        steady(leat, process, options.minutes)
    shutil.rmtree(DATA)


if __name__ == "__main__":
    main()
