"""Measures what tiered storage costs, with a real S3 server (SeaweedFS) on the same machine. Needs go and curl.

    e2e/.venv/bin/python dataplane/bench/tiers.py reads writes

The records are the flights of nycflights13 as JSON, or random bytes of the same sizes. Leat verifies signatures.

reads   One consumer reads a stream from its bucket, and an equal stream from disk. curl downloads the same objects.
        Then the requests that a new process needs for its first record.
writes  The highest rate with and without tiered storage, in alternating rounds. Half of the S3 server's processor time
        is subtracted from the time of a round, with two processors.
"""

import argparse
import os
import shutil
import statistics
import time

import boto3  # type: ignore[import-untyped]
from servers.harness import DATA, processor_seconds, run
from servers.records import CONNECTIONS, MIB, Server, Traffic, alternating, prepare_records, serving
from servers.s3 import BUCKET, S3, serving_s3

GETS = 'leat_tier_requests_total{operation="Get"}'
UPLOADED = "leat_tier_uploaded_bytes_total"
UPLOAD_INTERVAL_SECONDS = 5
PARALLEL_DOWNLOADS = 4


def tiered_storage(s3: S3, prefix: str, **fields: int) -> dict[str, object]:
    return {"tieredStorage": {"s3": {"bucket": BUCKET, "endpoint": s3.endpoint, "prefix": prefix}, **fields}}


def download_seconds(s3: S3, prefix: str) -> float:
    pages = s3.client.get_paginator("list_objects_v2").paginate(Bucket=BUCKET, Prefix=prefix)
    objects = [{"Bucket": BUCKET, "Key": it["Key"]} for page in pages for it in page["Contents"]]
    urls = [s3.client.generate_presigned_url("get_object", it) for it in objects]
    config = "".join(f'url = "{url}"\noutput = "/dev/null"\n' for url in urls)
    started = time.monotonic()
    run(
        "curl",
        "-f",
        "--no-progress-meter",
        "--parallel",
        "--parallel-max",
        str(PARALLEL_DOWNLOADS),
        "--config",
        "-",
        stdin=config,
    )
    return time.monotonic() - started


def requests_for_first_record(server: Server) -> float:
    server.kill()
    server.start()
    kinesis = boto3.client("kinesis", endpoint_url=server.endpoint, region_name="us-east-1")
    shard = {"StreamName": "records", "ShardId": "shardId-000000000000"}
    iterator = kinesis.get_shard_iterator(**shard, ShardIteratorType="TRIM_HORIZON")["ShardIterator"]
    if not kinesis.get_records(ShardIterator=iterator, Limit=1)["Records"]:
        raise SystemExit("the first read returned no record")
    return server.metric(GETS)


def summary(ratios: list[float]) -> str:
    return f"{statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})"


def reads(s3: S3, traffic: Traffic, content: str, megabytes: int, rounds: int) -> None:
    prefix = f"reads-{content}-{traffic.shards}/"
    spec = tiered_storage(s3, prefix, localBytesPerShard=MIB, uploadIntervalSeconds=UPLOAD_INTERVAL_SECONDS)
    with serving(traffic, content) as local, serving(traffic, content, spec) as tiered:
        for server in (local, tiered):
            written = server.write(traffic.requests(megabytes), CONNECTIONS)
            time.sleep(UPLOAD_INTERVAL_SECONDS)
            server.wait_until_idle()
        if tiered.client("check", traffic.shards)["Checksum"] != written["Checksum"]:
            raise SystemExit("the records differ")
        share = tiered.metric("leat_tier_downloaded_bytes_total") / tiered.metric(UPLOADED)
        times: dict[Server, list[float]] = {local: [], tiered: []}
        downloads = []
        for server in alternating([local, tiered], rounds):
            times[server].append(server.client("read", traffic.shards)["Seconds"])
            if server is tiered:
                downloads.append(download_seconds(s3, prefix))
        ratios = [max(limits) / bucket for bucket, *limits in zip(times[tiered], times[local], downloads, strict=True)]
        bucket, disk, curl = (megabytes / statistics.median(it) for it in (times[tiered], times[local], downloads))
        print(
            f"reads, {traffic}, {content:7}: MB/s of records: bucket {bucket:.0f}, disk {disk:.0f}, curl {curl:.0f};"
            f" ratio to the slower {summary(ratios)}; {share:.0%} of the objects' bytes were downloaded;"
            f" first record after {requests_for_first_record(tiered):.0f} requests",
            flush=True,
        )


def writes(s3: S3, traffic: Traffic, content: str, megabytes: int, rounds: int) -> None:
    spec = tiered_storage(s3, f"writes-{content}-{traffic.shards}/")
    with serving(traffic, content) as local, serving(traffic, content, spec) as tiered:
        times: dict[Server, list[float]] = {local: [], tiered: []}
        own_times, in_time = [], 0.0
        for server in alternating([local, tiered], rounds):
            s3_before, uploaded = processor_seconds([s3.process]), server.metric(UPLOADED)
            times[server].append(server.write(traffic.requests(megabytes), CONNECTIONS)["Seconds"])
            if server is tiered:
                s3_seconds = processor_seconds([s3.process]) - s3_before
                own_times.append(times[server][-1] - s3_seconds / len(os.sched_getaffinity(0)))
                in_time += server.metric(UPLOADED) - uploaded
            server.wait_until_idle()
            os.sync()
        plain, with_tier = (megabytes / statistics.median(times[it]) for it in (local, tiered))
        whole, own = ([a / b for a, b in zip(times[local], it, strict=True)] for it in (times[tiered], own_times))
        print(
            f"writes, {traffic}, {content:7}: MB/s without {plain:.0f}, with {with_tier:.0f}; ratio {summary(whole)},"
            f" without the S3 server's time {summary(own)};"
            f" {in_time / tiered.metric(UPLOADED):.0%} of the uploads ended during the writes",
            flush=True,
        )


def main() -> None:
    parts = {"reads": reads, "writes": writes}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("parts", nargs="+", choices=parts)
    parser.add_argument("--traffic", nargs="+", default=["4x500"], metavar="SHARDSxRECORDS")
    parser.add_argument("--content", nargs="+", default=["flights", "random"], choices=["flights", "random"])
    parser.add_argument("--megabytes", type=int, default=1_200, help="of records in a round")
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    prepare_records()
    with serving_s3(DATA / "s3") as s3:
        for part in options.parts:
            for traffic in map(Traffic.parse, options.traffic):
                for content in options.content:
                    parts[part](s3, traffic, content, options.megabytes, options.rounds)
    shutil.rmtree(DATA)


if __name__ == "__main__":
    main()
