"""Checks that a new version of Leat returns the same streams, delivery streams and records as an earlier version.

    released.py write ENDPOINT FILE             writes all replies to a file
    released.py compare ENDPOINT FILE           compares the replies with the file
    released.py delivered S3_ENDPOINT BUCKET    waits for the records that the delivery stream of released/ has not yet
                                                delivered
"""

import gzip
import hashlib
import json
import sys
import time
from collections.abc import Iterator
from typing import Any

import boto3

from e2e.clients.lib.progress import Progress

# The maximum seconds without a new record.
ARRIVED_MAX = 120
# Members that differ between runs.
TIMES = {"CreateTimestamp", "LastUpdateTimestamp", "DeliveryStartTimestamp"}
SUMMARY = ["StreamARN", "StreamStatus", "RetentionPeriodHours", "StreamCreationTimestamp", "EncryptionType",
           "OpenShardCount", "StreamModeDetails", "ConsumerCount"]


def shards_of(kinesis: Any, stream: str) -> list[dict[str, Any]]:
    page = kinesis.list_shards(StreamName=stream)
    shards = page["Shards"]
    while token := page.get("NextToken"):
        page = kinesis.list_shards(NextToken=token)
        shards += page["Shards"]
    return shards


def records_of(kinesis: Any, stream: str, shard: str) -> Iterator[list[Any]]:
    iterator = kinesis.get_shard_iterator(StreamName=stream, ShardId=shard,
                                          ShardIteratorType="TRIM_HORIZON")["ShardIterator"]
    while iterator:
        page = kinesis.get_records(ShardIterator=iterator, Limit=10_000)
        for record in page["Records"]:
            yield [record["SequenceNumber"], record["PartitionKey"], hashlib.sha256(record["Data"]).hexdigest()[:16],
                   round(record["ApproximateArrivalTimestamp"].timestamp(), 3)]
        is_at_tip = not page["Records"] and page["MillisBehindLatest"] == 0
        iterator = None if is_at_tip else page.get("NextShardIterator")


def stream(kinesis: Any, name: str) -> dict[str, Any]:
    described = kinesis.describe_stream_summary(StreamName=name)["StreamDescriptionSummary"]
    arn = described["StreamARN"]
    try:
        policy = json.loads(kinesis.get_resource_policy(ResourceARN=arn).get("Policy") or "{}")
    except kinesis.exceptions.ResourceNotFoundException:
        policy = {}
    consumers = kinesis.list_stream_consumers(StreamARN=arn)["Consumers"]
    return {
        "summary": {member: str(described[member]) for member in SUMMARY},
        "tags": kinesis.list_tags_for_stream(StreamName=name)["Tags"],
        "consumers": [[consumer["ConsumerName"], consumer["ConsumerARN"]] for consumer in consumers],
        "policy": policy,
        "records": [[shard, list(records_of(kinesis, name, shard["ShardId"]))] for shard in shards_of(kinesis, name)],
    }


def without_times(value: Any) -> Any:
    if isinstance(value, dict):
        return {name: without_times(member) for name, member in value.items() if name not in TIMES}
    return [without_times(member) for member in value] if isinstance(value, list) else value


def delivery(firehose: Any, name: str) -> dict[str, Any]:
    described = firehose.describe_delivery_stream(DeliveryStreamName=name)["DeliveryStreamDescription"]
    return {
        "arn": described["DeliveryStreamARN"],
        "version": described["VersionId"],
        "destination": described["Destinations"][0].get("ExtendedS3DestinationDescription"),
        "tags": firehose.list_tags_for_delivery_stream(DeliveryStreamName=name)["Tags"],
        "description": without_times(described),
    }


def snapshot(endpoint: str) -> dict[str, Any]:
    options = {"endpoint_url": endpoint, "region_name": "us-east-1", "aws_access_key_id": "any",
               "aws_secret_access_key": "any"}
    kinesis, firehose = boto3.client("kinesis", **options), boto3.client("firehose", **options)
    seen = {
        "streams": {name: stream(kinesis, name) for name in kinesis.list_streams()["StreamNames"]},
        "deliveries": {name: delivery(firehose, name)
                       for name in firehose.list_delivery_streams()["DeliveryStreamNames"]},
    }
    return json.loads(json.dumps(seen, default=str))


def differences(before: Any, now: Any, at: str = "") -> Iterator[str]:
    """Removed members and changed values. New members are allowed."""
    if isinstance(before, dict) and isinstance(now, dict):
        for name, value in before.items():
            if name in now:
                yield from differences(value, now[name], f"{at}/{name}")
            else:
                yield f"{at}/{name}: removed"
    elif isinstance(before, list) and isinstance(now, list) and len(before) == len(now):
        for number, (one, other) in enumerate(zip(before, now)):
            yield from differences(one, other, f"{at}[{number}]")
    elif before != now:
        yield f"{at}: {str(before)[:80]} changed to {str(now)[:80]}"


def wait_for_delivery(endpoint: str, bucket: str) -> None:
    s3, progress, found = boto3.client("s3", endpoint_url=endpoint, region_name="us-east-1", aws_access_key_id="any",
                                       aws_secret_access_key="any"), Progress(ARRIVED_MAX), []
    while len(found) < 1000 and not progress.is_stuck(len(found)):
        time.sleep(0.5)
        keys = [entry["Key"] for entry in s3.list_objects_v2(Bucket=bucket, Prefix="in/").get("Contents", [])]
        bodies = [gzip.decompress(s3.get_object(Bucket=bucket, Key=key)["Body"].read()) for key in keys]
        found = sorted(json.loads(line)["n"] for body in bodies for line in body.splitlines())
    assert found == list(range(1000)), f"{len(found)} records, {len(set(found))} different ones"


def main(action: str, endpoint: str, file: str) -> None:
    if action == "delivered":
        wait_for_delivery(endpoint, file)
        return
    now = snapshot(endpoint)
    if action == "write":
        for described in now["streams"].values():
            # A stream without records is created again before each comparison, at another time.
            if not any(records for _, records in described["records"]):
                del described["summary"]["StreamCreationTimestamp"]
                for shard, _ in described["records"]:
                    del shard["SequenceNumberRange"]
        with open(file, "w", encoding="utf-8") as out:
            json.dump(now, out, indent=1, sort_keys=True)
        return
    with open(file, encoding="utf-8") as expected:
        before = json.load(expected)
    found = list(differences(before, now))
    records = sum(len(records) for stream in before["streams"].values() for _, records in stream["records"])
    print(*found[:20], f"{records} records of {len(before['streams'])} streams, {len(found)} differences", sep="\n")
    sys.exit(bool(found))


if __name__ == "__main__":
    main(*sys.argv[1:])
