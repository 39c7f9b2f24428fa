"""Checks that a new version of Leat continues with the data of all four services that an earlier version stored.

released_services.py ENDPOINT S3_ENDPOINT FILE

FILE has the replies of the earlier version. Its part `later` has more input for the SQL applications, and the results
of a run that never stopped.
"""

import gzip
import hashlib
import json
import sys
from collections import Counter
from collections.abc import Callable
from typing import Any

import boto3
from botocore.client import BaseClient

from e2e.clients.lib.progress import Progress
from e2e.clients.platform import released

BUCKET = "compat"
SHARD = "shardId-000000000000"
STUCK_SECONDS_MAX = 120

Json = dict[str, Any]


def connect(service: str, endpoint: str) -> BaseClient:
    return boto3.client(
        service, endpoint_url=endpoint, region_name="us-east-1", aws_access_key_id="any", aws_secret_access_key="any"
    )


endpoint, s3_endpoint, expected_file = sys.argv[1:]
kinesis, firehose = connect("kinesis", endpoint), connect("firehose", endpoint)
analytics, s3 = connect("kinesisanalyticsv2", endpoint), connect("s3", s3_endpoint)
video, archive = connect("kinesisvideo", endpoint), connect("kinesis-video-archived-media", endpoint)


def wait_for(what: str, read: Callable[[], object], wanted: object) -> None:
    progress = Progress(STUCK_SECONDS_MAX)
    while (found := read()) != wanted:
        assert not progress.is_stuck(found), f"{what}: {str(found)[:300]} instead of {str(wanted)[:300]}"
        progress.pause()


def wait_for_status(name: str, wanted: str) -> None:
    def read() -> str:
        return analytics.describe_application(ApplicationName=name)["ApplicationDetail"]["ApplicationStatus"]

    wait_for(f"the status of {name}", read, wanted)


def digest(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()[:16]


def describe_stream(name: str) -> Json:
    seen = released.stream(kinesis, name)
    consumers = [kinesis.describe_stream_consumer(ConsumerARN=arn) for _, arn in seen["consumers"]]
    summary = kinesis.describe_stream_summary(StreamName=name)["StreamDescriptionSummary"]
    return seen | {"described": [summary, kinesis.describe_stream(StreamName=name), *consumers]}


def describe_delivery(name: str) -> Json:
    described = firehose.describe_delivery_stream(DeliveryStreamName=name)["DeliveryStreamDescription"]
    return released.delivery(firehose, name) | {"described": described}


def describe_application(name: str) -> Json:
    described = analytics.describe_application(ApplicationName=name)["ApplicationDetail"]
    snapshots = analytics.list_application_snapshots(ApplicationName=name)["SnapshotSummaries"]
    return {
        "described": described,
        "tags": analytics.list_tags_for_resource(ResourceARN=described["ApplicationARN"])["Tags"],
        "snapshots": [
            analytics.describe_application_snapshot(ApplicationName=name, SnapshotName=snapshot["SnapshotName"])
            for snapshot in snapshots
        ],
    }


def describe_video(name: str) -> Json:
    fragments = archive.list_fragments(StreamName=name, MaxResults=1000)["Fragments"]
    fragments.sort(key=lambda fragment: int(fragment["FragmentNumber"]))
    numbers = [fragment["FragmentNumber"] for fragment in fragments]
    media = archive.get_media_for_fragment_list(StreamName=name, Fragments=numbers)["Payload"].read()
    times = [int(fragment["ServerTimestamp"].timestamp()) for fragment in fragments]
    whole = {"StartTimestamp": min(times) - 1, "EndTimestamp": max(times) + 2}
    selector = {"FragmentSelectorType": "SERVER_TIMESTAMP", "TimestampRange": whole}
    clip = archive.get_clip(StreamName=name, ClipFragmentSelector=selector)["Payload"].read()
    operations = [
        "describe_stream",
        "list_tags_for_stream",
        "describe_notification_configuration",
        "describe_image_generation_configuration",
        "describe_stream_storage_configuration",
    ]
    return {
        "described": {operation: getattr(video, operation)(StreamName=name) for operation in operations},
        "fragments": fragments,
        "media": [len(media), digest(media)],
        "clip": [len(clip), digest(clip)],
        "frames_of_clip": digest(clip.partition(b"mdat")[2]),
    }


def describe_channel(name: str) -> Json:
    described = video.describe_signaling_channel(ChannelName=name)["ChannelInfo"]
    tags = video.list_tags_for_resource(ResourceARN=described["ChannelARN"]).get("Tags")
    return {"described": described, "tags": tags}


def check_stored(stored: Json, later: Json) -> None:
    for name, application in stored["applications"].items():
        wait_for_status(name, application["described"]["ApplicationStatus"])
    describers = {
        "streams": describe_stream,
        "deliveries": describe_delivery,
        "applications": describe_application,
        "videos": describe_video,
        "channels": describe_channel,
    }
    now = {kind: {name: describers[kind](name) for name in names} for kind, names in stored.items()}
    now = json.loads(json.dumps(now, default=str))
    # Windows that ended while Leat was stopped add results at its start.
    for name in later["results"]:
        del now["streams"][name]["records"][0][1][count_stored(stored, name) :]
    found = list(released.differences(stored, now))
    assert not found, "\n".join(found[:20])


def count_stored(stored: Json, stream: str) -> int:
    return len(stored["streams"][stream]["records"][0][1])


def read_results(stream: str) -> list[tuple[str, str]]:
    """The id and the digest of each result."""
    return [(key, data) for _, key, data, _ in released.records_of(kinesis, stream, SHARD)]


def wait_for_results(stream: str, first: int, count: int) -> list[tuple[str, str]]:
    wait_for(f"the number of records in {stream}", lambda: len(read_results(stream)), first + count)
    return read_results(stream)[first:]


def check_new_results(stored: Json, later: Json) -> None:
    """The early input is gone, so only the stored state can give these results."""
    for name in later["start"]:
        analytics.start_application(ApplicationName=name)
    for stream, rows in later["input"].items():
        records = [{"PartitionKey": "rows", "Data": json.dumps(row, ensure_ascii=False)} for row in rows]
        for first in range(0, len(records), 500):
            response = kinesis.put_records(StreamName=stream, Records=records[first : first + 500])
            assert response["FailedRecordCount"] == 0
    for stream, rows in later["results"].items():
        found = wait_for_results(stream, count_stored(stored, stream), len(rows))
        assert Counter(data for _, data in found) == Counter(digest(row.encode()) for row in rows), stream


def check_snapshot(application: str, snapshot: Json) -> None:
    """A return to a snapshot repeats all later results, with the same ids."""
    analytics.stop_application(ApplicationName=application)
    wait_for_status(application, "READY")
    before = read_results(snapshot["results"])
    restore = {"ApplicationRestoreType": "RESTORE_FROM_CUSTOM_SNAPSHOT", "SnapshotName": snapshot["name"]}
    analytics.start_application(
        ApplicationName=application, RunConfiguration={"ApplicationRestoreConfiguration": restore}
    )
    wanted = before[snapshot["before"] :]
    assert Counter(wait_for_results(snapshot["results"], len(before), len(wanted))) == Counter(wanted), application


def list_keys(prefix: str) -> list[str]:
    return [entry["Key"] for entry in s3.list_objects_v2(Bucket=BUCKET, Prefix=prefix).get("Contents", [])]


def check_delivered(prefix: str, count: int) -> None:
    def read() -> list[int]:
        bodies = [gzip.decompress(s3.get_object(Bucket=BUCKET, Key=key)["Body"].read()) for key in list_keys(prefix)]
        return sorted(json.loads(line)["n"] for body in bodies for line in body.splitlines())

    wait_for(f"the records below {prefix}", read, list(range(count)))


def check_warm_storage(prefix: str, fragments: list[Json]) -> None:
    wanted = {f"{fragment['FragmentNumber']}.mkv" for fragment in fragments}
    wait_for(f"the fragments below {prefix}", lambda: {key.split("/")[-1] for key in list_keys(prefix)}, wanted)


def main() -> None:
    with open(expected_file, encoding="utf-8") as file:
        stored = json.load(file)
    later = stored.pop("later")
    check_stored(stored, later)
    check_new_results(stored, later)
    for application, snapshot in later["snapshots"].items():
        check_snapshot(application, snapshot)
    for prefix, count in later["undelivered"].items():
        check_delivered(prefix, count)
    for prefix, name in later["warm"].items():
        check_warm_storage(prefix, stored["videos"][name]["fragments"])


main()
