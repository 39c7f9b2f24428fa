"""Tests the Kinesis connector of Apache Flink with the server, which is killed and started again three times while
records are put. A job reads the stream by polling and by enhanced fan-out. Both must receive every acknowledged record.
"""

import collections
import pathlib
import threading
import time

from e2e.clients.streams.consumers import Consumer, cleanup, kinesis, put_until, restart_server, wait

STREAM, SOURCES = "flink", ["polling", "fanout"]


def main() -> None:
    kinesis.create_stream(StreamName=STREAM, ShardCount=4)
    started = time.monotonic()
    job = Consumer("job", pathlib.Path(__file__).parents[1] / "sdk/flink", "Job", STREAM,
                   options=["--add-opens=java.base/java.util=ALL-UNNAMED"])
    received: collections.Counter[tuple[str, ...]] = collections.Counter()
    acknowledged: dict[tuple[str, str], str] = {}
    stop = threading.Event()
    putting = threading.Thread(target=put_until, args=(stop, STREAM, acknowledged))
    putting.start()

    def wait_for_records() -> None:
        """Waits until both sources have received all records that are acknowledged now."""
        now = acknowledged.copy()

        def missing() -> collections.Counter[tuple[str, str]]:
            received.update(map(tuple, job.lines[received.total():]))
            return collections.Counter((source, shard) for source in SOURCES for (shard, _), text in now.items()
                                       if (f"{source}>", text) not in received)

        wait(120, "acknowledged records", lambda: not missing(), missing)

    def read_more() -> None:
        goal = len(acknowledged) + 1_000
        wait(120, "1,000 more puts", lambda: goal <= len(acknowledged))
        wait_for_records()

    try:
        read_more()
        for _ in range(3):
            restart_server()
            read_more()
    finally:
        stop.set()
        putting.join()
    wait_for_records()
    # Newer versions of the connector take this error for the end of a shard, and never read the shard again.
    refused = [line for line in job.log.read_text().splitlines() if "ResourceNotFoundException" in line]
    assert not refused, refused
    print(f"{len(acknowledged)} records acknowledged, all received by both sources, "
          f"{received.total() - len(received)} of them more than once, {time.monotonic() - started:.0f} s")


with cleanup():
    main()
