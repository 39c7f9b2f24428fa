"""Enhanced snapshots of the application of boto3_flink.py.

  boto3_snapshots.py take     takes the snapshot "Kept", exports it, imports the copy as "imported", and tries mistakes
  boto3_snapshots.py arn      prints the ARN of "imported"
  boto3_snapshots.py export   prints the ARN of the exported directory
  boto3_snapshots.py delete   deletes all snapshots
"""

import sys
import time
from collections.abc import Callable
from typing import Any

import boto3
from botocore.exceptions import ClientError

analytics = boto3.client("kinesisanalyticsv2")
BUCKET = "arn:aws:s3:::lake"
ROLE = "arn:aws:iam::000000000000:role/snapshots"


def wait(what: str, look: Callable[[], Any]) -> None:
    deadline = time.monotonic() + 180
    while not look():
        assert time.monotonic() < deadline, f"waited 180 s for {what}: {analytics.list_snapshots()}"
        time.sleep(0.2)


def described(name: str) -> dict[str, Any]:
    return dict(analytics.describe_snapshot(SnapshotName=name)["SnapshotInfoDetails"])


def names(**filters: str) -> list[str]:
    pages = analytics.get_paginator("list_snapshots").paginate(**filters, PaginationConfig={"PageSize": 1})
    return [snapshot["SnapshotName"] for page in pages for snapshot in page["SnapshotInfoList"]]


def operation(name: str, begun: dict[str, Any]) -> dict[str, Any]:
    """Waits until the operation has ended."""
    def details() -> dict[str, Any]:
        found = analytics.describe_snapshot_operation(SnapshotName=name, SnapshotOperationId=begun["SnapshotOperationId"])
        return dict(found["SnapshotOperationInfoDetails"])

    wait(f"an operation of {name}", lambda: details()["SnapshotOperationStatus"] != "IN_PROGRESS")
    return details()


def refused(code: str, call: Callable[..., Any], **request: Any) -> None:
    try:
        call(**request)
    except ClientError as error:
        assert error.response["Error"]["Code"] == code, error
    else:
        raise AssertionError(f"accepted: {request}")


def import_from(name: str, prefix: str) -> dict[str, Any]:
    source = {"SourceType": "S3", "ImportRoleArn": ROLE, "SourceS3PrefixLocation": {"BucketARN": BUCKET, "KeyPrefix": prefix}}
    return operation(name, analytics.import_snapshot(SnapshotName=name, ImportSourceConfiguration=source, SnapshotFormat="CANONICAL"))


def exported_prefix() -> str:
    pages = analytics.get_paginator("list_snapshot_operations").paginate(
        SnapshotName="Kept", SnapshotOperation="ExportSnapshot", PaginationConfig={"PageSize": 1})
    details = operation("Kept", pages.build_full_result()["SnapshotOperationInfoList"][0])
    assert details["SnapshotOperationStatus"] == "SUCCESSFUL", details
    return str(details["SnapshotDestinationLocationDescription"]["S3PrefixLocation"]["ExportedPrefix"])


def take() -> None:
    request = {"ApplicationName": "views", "SnapshotName": "Kept", "SnapshotDescription": "why", "Tags": [{"Key": "a", "Value": "1"}]}
    begun = analytics.create_snapshot(**request)
    assert operation("Kept", begun)["SnapshotOperationStatus"] == "SUCCESSFUL", operation("Kept", begun)
    kept = described("Kept")
    assert (kept["SnapshotStatus"], kept["SnapshotDescription"], kept["RuntimeEnvironment"]) == ("READY", "why", "FLINK-1_20"), kept
    assert kept["SnapshotSourceDescription"]["SourceApplicationDescription"]["ApplicationName"] == "views", kept
    analytics.tag_resource(ResourceARN=kept["SnapshotArn"], Tags=[{"Key": "b", "Value": "2"}])
    wait("the tags", lambda: [it["Key"] for it in analytics.list_tags_for_resource(ResourceARN=kept["SnapshotArn"])["Tags"]] == ["a", "b"])

    destination = {"DestinationType": "S3", "ExportRoleArn": ROLE, "DestinationS3PrefixLocation": {"BucketARN": BUCKET, "KeyPrefix": "exports"}}
    operation("Kept", analytics.export_snapshot(SnapshotName="Kept", ExportDestinationConfiguration=destination))
    assert import_from("imported", exported_prefix())["SnapshotOperationStatus"] == "SUCCESSFUL"
    assert 0 < kept["SnapshotSizeInBytes"] == described("imported")["SnapshotSizeInBytes"], described("imported")

    failure = import_from("empty", "exports")["SnapshotOperationFailureDetails"]
    assert "no file _metadata" in failure["ErrorInfo"]["ErrorString"], failure
    assert (names(SnapshotStatus="FAILED"), names(SourceApplicationName="views")) == (["empty"], ["Kept"])
    assert names(SnapshotInitiatorOperation="ImportSnapshot") and "Kept" not in names(SnapshotInitiatorOperation="ImportSnapshot")
    refused("ResourceInUseException", analytics.create_snapshot, **request)
    refused("ResourceInUseException", analytics.export_snapshot, SnapshotName="empty", ExportDestinationConfiguration=destination)
    refused("InvalidArgumentException", analytics.list_snapshots, SnapshotStatus="READY", SnapshotInitiator="USER")
    refused("InvalidArgumentException", analytics.delete_snapshot, SnapshotName="Kept", SnapshotCreationTimestamp=1)
    refused("ResourceNotFoundException", analytics.describe_snapshot, SnapshotName="missing")


def delete() -> None:
    assert sorted(names()) == ["Kept", "empty", "imported"], names()
    for name in names():
        analytics.delete_snapshot(SnapshotName=name, SnapshotCreationTimestamp=described(name)["SnapshotCreationTimestamp"])
    wait("no snapshots", lambda: not names())


COMMANDS: dict[str, Callable[[], None]] = {
    "take": take, "delete": delete,
    "arn": lambda: print(described("imported")["SnapshotArn"]), "export": lambda: print(f"{BUCKET}/{exported_prefix()}")}
COMMANDS[sys.argv[1]]()
