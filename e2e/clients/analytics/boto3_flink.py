"""An application on Apache Flink through boto3, as AWS's guides create it: from a JAR in a bucket.

  boto3_flink.py create SOURCE_ARN SINK_ARN     creates it
  boto3_flink.py start-empty                    starts it without state
  boto3_flink.py repeat                         waits until its job has finished, and lets it run once more
  boto3_flink.py start SNAPSHOT                 starts it from a snapshot with this name or ARN, and waits until it runs
  boto3_flink.py snapshot NAME                  takes a snapshot
  boto3_flink.py update                         changes its parallelism to 1
  boto3_flink.py stop                           looks at its dashboard and versions, and stops it
  boto3_flink.py force-stop
  boto3_flink.py delete
"""

import json
import os
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
from typing import Any, Callable

import boto3

analytics = boto3.client("kinesisanalyticsv2")
NAME = "views"
SKIP = {"ApplicationRestoreType": "SKIP_RESTORE_FROM_SNAPSHOT"}
SNAPSHOTS = {"SnapshotsEnabled": True, "SnapshotMode": "ENHANCED_SNAPSHOTS"}


def wait(what: str, look: Callable[[], Any]) -> None:
    deadline = time.monotonic() + 600
    while not look():
        assert time.monotonic() < deadline, f"waited 600 s for {what}: {described()}"
        time.sleep(1)


def described() -> dict[str, Any]:
    return analytics.describe_application(ApplicationName=NAME)["ApplicationDetail"]


def is_in(status: str) -> Callable[[], bool]:
    return lambda: described()["ApplicationStatus"] == status


def create(source: str, sink: str) -> None:
    groups = {
        "InputStream0": {"stream.arn": source, "aws.region": "us-east-1", "flink.stream.initpos": "TRIM_HORIZON"},
        "OutputStream0": {"stream.arn": sink, "aws.region": "us-east-1"},
    }
    analytics.create_application(
        ApplicationName=NAME, RuntimeEnvironment="FLINK-1_20", ServiceExecutionRole="arn:aws:iam::000000000000:role/flink",
        ApplicationConfiguration={
            "ApplicationCodeConfiguration": {"CodeContentType": "ZIPFILE", "CodeContent": {
                "S3ContentLocation": {"BucketARN": "arn:aws:s3:::lake", "FileKey": "page-views.jar"}}},
            "EnvironmentProperties": {"PropertyGroups": [
                {"PropertyGroupId": name, "PropertyMap": group} for name, group in groups.items()]},
            "ApplicationSnapshotConfiguration": SNAPSHOTS,
            "FlinkApplicationConfiguration": {
                "CheckpointConfiguration": {
                    "ConfigurationType": "CUSTOM", "CheckpointInterval": 3000, "MinPauseBetweenCheckpoints": 1000},
                "ParallelismConfiguration": {"ConfigurationType": "CUSTOM", "Parallelism": 2}},
        })
    detail = described()
    flink = detail["ApplicationConfigurationDescription"]["FlinkApplicationConfigurationDescription"]
    assert flink["CheckpointConfigurationDescription"]["CheckpointInterval"] == 3000, flink
    assert (detail["ApplicationStatus"], detail["RuntimeEnvironment"]) == ("READY", "FLINK-1_20"), detail
    assert detail["ApplicationConfigurationDescription"]["ApplicationSnapshotConfigurationDescription"] == SNAPSHOTS, detail
    check_settings_without_effect()
    move_code(4, {"BucketARN": "arn:aws:s3:::other", "FileKey": "other.jar", "ObjectVersion": "7"})
    move_code(5, {"BucketARN": "arn:aws:s3:::lake", "FileKey": "page-views.jar"})
    try:
        analytics.update_application(ApplicationName=NAME, CurrentApplicationVersionId=6, ApplicationConfigurationUpdate={
            "ApplicationCodeConfigurationUpdate": {"CodeContentUpdate": {"TextContentUpdate": "SELECT 1"}}})
        raise AssertionError("a text replaced the JAR")
    except analytics.exceptions.InvalidArgumentException as error:
        assert "S3ContentLocation" in str(error), error


def move_code(version: int, location: dict[str, str]) -> None:
    update = {"CodeContentUpdate": {"S3ContentLocationUpdate": {f"{name}Update": it for name, it in location.items()}}}
    detail = analytics.update_application(
        ApplicationName=NAME, CurrentApplicationVersionId=version,
        ApplicationConfigurationUpdate={"ApplicationCodeConfigurationUpdate": update})["ApplicationDetail"]
    code = detail["ApplicationConfigurationDescription"]["ApplicationCodeConfigurationDescription"]
    assert code["CodeContentDescription"] == {"S3ApplicationCodeLocationDescription": location}, code


def listed(operation: str, member: str) -> list[dict[str, Any]]:
    pages = analytics.get_paginator(operation).paginate(ApplicationName=NAME, PaginationConfig={"PageSize": 2})
    return [entry for page in pages for entry in page[member]]


def check_settings_without_effect() -> None:
    """Descriptions return these settings, because Terraform compares them with its definition."""
    def vpcs() -> list[dict[str, Any]]:
        return list(described()["ApplicationConfigurationDescription"].get("VpcConfigurationDescriptions", []))

    vpc = analytics.add_application_vpc_configuration(
        ApplicationName=NAME, ConditionalToken="1",
        VpcConfiguration={"SubnetIds": ["subnet-1"], "SecurityGroupIds": ["sg-1"]})["VpcConfigurationDescription"]
    update = {"VpcConfigurationId": vpc["VpcConfigurationId"], "SubnetIdUpdates": ["subnet-2"], "SecurityGroupIdUpdates": ["sg-2"]}
    updated = analytics.update_application(
        ApplicationName=NAME, CurrentApplicationVersionId=2, ApplicationConfigurationUpdate={"VpcConfigurationUpdates": [update]})
    assert "OperationId" not in updated, updated
    wait("the changed VPC", lambda: vpcs() == [vpc | {"SubnetIds": ["subnet-2"], "SecurityGroupIds": ["sg-2"]}])
    analytics.delete_application_vpc_configuration(
        ApplicationName=NAME, CurrentApplicationVersionId=3, VpcConfigurationId=vpc["VpcConfigurationId"])
    wait("no VPC", lambda: not vpcs())
    analytics.update_application_maintenance_configuration(
        ApplicationName=NAME, ApplicationMaintenanceConfigurationUpdate={"ApplicationMaintenanceWindowStartTimeUpdate": "22:30"})
    window = {"ApplicationMaintenanceWindowStartTime": "22:30", "ApplicationMaintenanceWindowEndTime": "06:30"}
    wait("the window", lambda: described().get("ApplicationMaintenanceConfigurationDescription") == window)


def run_configuration() -> tuple[dict[str, str], bool]:
    run = described()["ApplicationConfigurationDescription"]["RunConfigurationDescription"]
    return run["ApplicationRestoreConfigurationDescription"], run["FlinkRunConfigurationDescription"]["AllowNonRestoredState"]


def start_with(restore: dict[str, str], allows_unused_state: bool = False) -> None:
    flink = {"FlinkRunConfiguration": {"AllowNonRestoredState": True}} if allows_unused_state else {}
    analytics.start_application(ApplicationName=NAME, RunConfiguration={"ApplicationRestoreConfiguration": restore, **flink})
    wait("the application to run", is_in("RUNNING"))
    assert run_configuration() == (restore, allows_unused_state), run_configuration()


def start_empty() -> None:
    start_with(SKIP, allows_unused_state=True)


def start(snapshot: str) -> None:
    member = "SnapshotArn" if snapshot.startswith("arn:") else "SnapshotName"
    start_with({"ApplicationRestoreType": "RESTORE_FROM_CUSTOM_SNAPSHOT", member: snapshot})


def repeat() -> None:
    """The job has started without state, and does so again, although the request is the same."""
    wait("the job to finish", is_in("READY"))
    analytics.start_application(ApplicationName=NAME, RunConfiguration={"ApplicationRestoreConfiguration": SKIP})
    assert described()["ApplicationStatus"] == "STARTING", described()
    wait("the job to finish again", is_in("READY"))


def update() -> None:
    parallelism = {"ParallelismConfigurationUpdate": {"ParallelismUpdate": 1}}
    analytics.update_application(ApplicationName=NAME, CurrentApplicationVersionId=described()["ApplicationVersionId"],
                                 ApplicationConfigurationUpdate={"FlinkApplicationConfigurationUpdate": parallelism})
    # What the start has asked for does not apply again.
    assert run_configuration() == ({"ApplicationRestoreType": "RESTORE_FROM_LATEST_SNAPSHOT"}, False), run_configuration()


def look_at_dashboard() -> None:
    """Opens Flink's dashboard as a browser does. Nobody can stop the job there."""
    url = analytics.create_application_presigned_url(
        ApplicationName=NAME, UrlType="FLINK_DASHBOARD_URL", SessionExpirationDurationInSeconds=1800)["AuthorizedUrl"]
    # The gateway has another name outside the cluster.
    endpoint = os.environ["AWS_ENDPOINT_URL"].rstrip("/")
    with urllib.request.urlopen(endpoint + urllib.parse.urlsplit(url).path) as response:
        session, page = response.url, response.read()
        assert response.headers["Content-Security-Policy"].startswith("sandbox "), response.headers
    assert b"<flink-root" in page, page
    # A window of the browser gets only Leat's frame around the page.
    for path in "", "index.html", "jobs/overview":
        window = urllib.request.Request(session + path, headers={"Sec-Fetch-Dest": "document"})
        with urllib.request.urlopen(window) as response:
            assert b"/index.html" in (page := response.read()) and b"<iframe" in page, page
    of_sandbox = urllib.request.Request(session + "jobs/overview", headers={"Origin": "null"})
    with urllib.request.urlopen(of_sandbox) as response:
        assert response.headers.get_all("Access-Control-Allow-Origin") == ["null"], response.headers
        job = json.load(response)["jobs"][0]
    assert job["state"] == "RUNNING", job

    def status(path: str, body: bytes | None = None) -> int:
        try:
            with urllib.request.urlopen(path, body) as response:
                return response.status
        except urllib.error.HTTPError as error:
            return error.code

    assert status(f"{session}jobs/{job['jid']}/yarn-cancel") == 403
    assert status(f"{session}jobs/{job['jid']}/savepoints", b"{}") == 405
    assert status(session.rstrip("/")[:-2] + "/") == 403


def return_to_last_version() -> None:
    """The last change could not start, so the operator has returned to the version before. The API does the same."""
    operations = listed("list_application_operations", "ApplicationOperationInfoList")
    failed = next(operation for operation in operations if operation["OperationStatus"] == "FAILED")
    details = analytics.describe_application_operation(ApplicationName=NAME, OperationId=failed["OperationId"])
    failure = details["ApplicationOperationInfoDetails"]["OperationFailureDetails"]
    assert "the property fail is set" in failure["ErrorInfo"]["ErrorString"], details
    assert failure["RollbackOperationId"] in [operation["OperationId"] for operation in operations], operations

    version = described()["ApplicationVersionId"]
    detail = analytics.rollback_application(ApplicationName=NAME, CurrentApplicationVersionId=version)["ApplicationDetail"]
    assert detail["ApplicationVersionId"] == version + 1, detail
    assert "fail" not in str(detail["ApplicationConfigurationDescription"]), detail
    wait("the versions", lambda: version + 1 == described()["ApplicationVersionId"])
    versions = listed("list_application_versions", "ApplicationVersionSummaries")
    assert [entry["ApplicationVersionId"] for entry in versions[:2]] == [version + 1, version], versions
    earlier = analytics.describe_application_version(ApplicationName=NAME, ApplicationVersionId=version)
    assert "'fail': 'now'" in str(earlier["ApplicationVersionDetail"]), earlier


def snapshots() -> list[str]:
    found = listed("list_application_snapshots", "SnapshotSummaries")
    return [snapshot["SnapshotName"] for snapshot in found if snapshot["SnapshotStatus"] == "READY"]


def take_snapshot(name: str) -> None:
    analytics.create_application_snapshot(ApplicationName=NAME, SnapshotName=name)
    wait("the snapshot", lambda: name in snapshots())


def stop() -> None:
    look_at_dashboard()
    return_to_last_version()
    before = len(snapshots())
    operation = analytics.stop_application(ApplicationName=NAME)["OperationId"]
    wait("the application to stop", is_in("READY"))
    details = analytics.describe_application_operation(ApplicationName=NAME, OperationId=operation)
    details = details["ApplicationOperationInfoDetails"]
    assert (details["Operation"], details["OperationStatus"]) == ("StopApplication", "SUCCESSFUL"), details
    assert len(snapshots()) == before + 1, snapshots()


def force_stop() -> None:
    analytics.stop_application(ApplicationName=NAME, Force=True)
    wait("the application to stop", is_in("READY"))


def delete() -> None:
    analytics.delete_application(ApplicationName=NAME, CreateTimestamp=described()["CreateTimestamp"])


COMMANDS: dict[str, Callable[..., None]] = {
    "create": create, "start": start, "start-empty": start_empty, "repeat": repeat,
    "snapshot": take_snapshot, "update": update, "stop": stop,
    "force-stop": force_stop, "delete": delete}
COMMANDS[sys.argv[1]](*sys.argv[2:])
