"""Draws the results of peers.py for the manual."""

import statistics
from pathlib import Path

from plot import Column, write_bars
from servers.harness import Result

# The name of a measurement, "OURS / THEIRS" for a ratio, or None for an empty cell.
type Cell = str | None

WRITES: dict[str, list[Cell]] = {
    "Leat, one process": ["leat-verified", None],
    "Leat, signatures not verified": ["leat", None],
    "Leat on Kubernetes": ["gateway", "gateway-3"],
    "Kafka, flushing each write": ["kafka-flush", "kafka-3-flush"],
    "Kafka, not flushing": ["kafka", "kafka-3"],
    "NATS, flushing each write": ["nats-flush", "nats-3-flush"],
    "NATS, not flushing": ["nats", "nats-3"],
    "the disk (fio)": ["disk", "disk-3"],
}
LOADS = {
    "1 KiB, 16 batches in flight": ("leat-verified-16", "kafka-16"),
    "4 shards": ("leat-verified-small-4", "kafka-small-4"),
    "256 shards": ("leat-verified-small", "kafka-small"),
    "2,500 shards": ("leat-verified-small-2500", "kafka-small-2500"),
    "256 shards, three copies": ("gateway-3-small", "kafka-3-small"),
    "one record in each call": ("leat-verified-single", "kafka-single"),
}
READERS = {"GetRecords": "leat-get-records", "enhanced fan-out": "leat-fan-out", "Kafka": "kafka-read"}
READS = {
    "catching up,\n4 shards": "",
    "catching up,\n256 shards": "-256",
    "each of 3 during\nwrites, 4 shards": "-tip",
    "each of 3 during\nwrites, 256 shards": "-tip-256",
}
PLOTS: dict[str, tuple[list[Column], dict[str, list[Cell]]]] = {
    "writes": ([Column("MB/s with\none copy", ".0f"), Column("MB/s with\nthree copies", ".0f")], WRITES),
    "loads": (
        [Column("Leat, MB/s", ".0f"), Column("Kafka, MB/s", ".0f"), Column("times Kafka", ".2f", parity=1)],
        {label: [ours, theirs, f"{ours} / {theirs}"] for label, (ours, theirs) in LOADS.items()},
    ),
    "reads": (
        [Column(title, ".0f") for title in READS],
        {f"{label}, MB/s": [name + suffix for suffix in READS.values()] for label, name in READERS.items()},
    ),
}


def figure(cell: Cell, results: dict[str, list[Result]]) -> float | None:
    names = cell.split(" / ") if cell else []
    if not names or not all(name in results for name in names):
        return None
    rates = [[result.megabytes_per_second for result in results[name]] for name in names]
    return statistics.median(rates[0] if len(rates) == 1 else [a / b for a, b in zip(*rates, strict=True)])


def write_plots(directory: Path, results: dict[str, list[Result]]) -> None:
    """A cell stays empty if the run lacks its measurements."""
    for name, (columns, rows) in PLOTS.items():
        figures = {label: [figure(cell, results) for cell in cells] for label, cells in rows.items()}
        write_bars(directory / f"{name}.svg", columns, figures)
