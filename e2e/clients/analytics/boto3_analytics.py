"""SQL applications of Kinesis Data Analytics through boto3, with both versions of its API, and through the aws command
line."""

import json
import subprocess
import time
import uuid
from typing import Any, Callable

import boto3
from botocore.config import Config

from e2e.clients.lib.refusals import refused

CONFIG = Config(retries={"max_attempts": 0})
analytics = boto3.client("kinesisanalyticsv2", config=CONFIG)
version_1 = boto3.client("kinesisanalytics", config=CONFIG)
kinesis = boto3.client("kinesis", config=CONFIG)
RUN = uuid.uuid4().hex[:8]
ROLE = "arn:aws:iam::000000000000:role/analytics"
CODE = """
CREATE OR REPLACE STREAM "DESTINATION_SQL_STREAM" ("ticker" VARCHAR(8), "price" DOUBLE);
CREATE OR REPLACE PUMP "STREAM_PUMP" AS INSERT INTO "DESTINATION_SQL_STREAM"
SELECT STREAM "ticker", "price" FROM "SOURCE_SQL_STREAM_001" WHERE "price" > {least};
"""


def wait(what: str, look: Callable[[], Any]) -> Any:
    deadline = time.monotonic() + 60
    while not (found := look()):
        assert time.monotonic() < deadline, f"waited 60 s for {what}"
        time.sleep(0.1)
    return found


def stream(name: str) -> str:
    kinesis.create_stream(StreamName=name, ShardCount=1)
    kinesis.get_waiter("stream_exists").wait(StreamName=name, WaiterConfig={"Delay": 1})
    return kinesis.describe_stream_summary(StreamName=name)["StreamDescriptionSummary"]["StreamARN"]


def put(name: str, *prices: float) -> None:
    records = [{"Data": json.dumps({"ticker": "ACME", "price": price}), "PartitionKey": "a"} for price in prices]
    assert kinesis.put_records(StreamName=name, Records=records)["FailedRecordCount"] == 0


def prices(name: str) -> list[float]:
    iterator = kinesis.get_shard_iterator(
        StreamName=name, ShardId="shardId-000000000000", ShardIteratorType="TRIM_HORIZON")["ShardIterator"]
    records = kinesis.get_records(ShardIterator=iterator)["Records"]
    return [json.loads(record["Data"])["price"] for record in records]


SCHEMA = {
    "RecordFormat": {"RecordFormatType": "JSON", "MappingParameters": {"JSONMappingParameters": {"RecordRowPath": "$"}}},
    "RecordEncoding": "UTF-8",
    "RecordColumns": [{"Name": "ticker", "Mapping": "$.ticker", "SqlType": "VARCHAR(8)"},
                      {"Name": "price", "Mapping": "$.price", "SqlType": "DOUBLE"}],
}


def described(name: str) -> dict[str, Any]:
    return analytics.describe_application(ApplicationName=name)["ApplicationDetail"]


def sql(detail: dict[str, Any]) -> dict[str, Any]:
    return detail["ApplicationConfigurationDescription"]["SqlApplicationConfigurationDescription"]


def is_in(name: str, status: str) -> Callable[[], bool]:
    return lambda: described(name)["ApplicationStatus"] == status


def version_2() -> None:
    """The definition has the members of a CloudFormation resource `AWS::KinesisAnalyticsV2::Application`."""
    source, sink = f"trades-{RUN}", f"high-{RUN}"
    source_arn, sink_arn = stream(source), stream(sink)
    name = f"High_trades-{RUN}"
    definition = {
        "ApplicationName": name, "ApplicationDescription": "trades", "RuntimeEnvironment": "SQL-1_0",
        "ServiceExecutionRole": ROLE, "Tags": [{"Key": "team", "Value": "data"}],
        "ApplicationConfiguration": {
            "ApplicationCodeConfiguration": {"CodeContentType": "PLAINTEXT",
                                             "CodeContent": {"TextContent": CODE.format(least=10)}},
            "SqlApplicationConfiguration": {"Inputs": [{
                "NamePrefix": "SOURCE_SQL_STREAM", "InputSchema": SCHEMA,
                "KinesisStreamsInput": {"ResourceARN": source_arn}}]},
        },
    }
    created = analytics.create_application(**definition)["ApplicationDetail"]
    arn, version = created["ApplicationARN"], created["ApplicationVersionId"]
    assert (created["ApplicationStatus"], version) == ("READY", 1), created
    refused("ResourceInUseException", analytics.create_application, **definition)
    wrong = definition | {"ApplicationName": "wrong", "ApplicationConfiguration": {
        "ApplicationCodeConfiguration": {"CodeContentType": "PLAINTEXT", "CodeContent": {"TextContent": "SELEC 1"}},
        "SqlApplicationConfiguration": definition["ApplicationConfiguration"]["SqlApplicationConfiguration"]}}
    assert "line 1, column 1" in refused("CodeValidationException", analytics.create_application, **wrong)

    output = {"Name": "DESTINATION_SQL_STREAM", "KinesisStreamsOutput": {"ResourceARN": sink_arn},
              "DestinationSchema": {"RecordFormatType": "JSON"}}
    added = analytics.add_application_output(
        ApplicationName=name, CurrentApplicationVersionId=version, Output=output)
    version = added["ApplicationVersionId"]
    assert version == 2 and added["OutputDescriptions"][0]["KinesisStreamsOutputDescription"] == {"ResourceARN": sink_arn}
    refused("ConcurrentModificationException", analytics.add_application_output,
            ApplicationName=name, CurrentApplicationVersionId=1, Output=output)

    detail = described(name)
    given = sql(detail)["InputDescriptions"][0]
    assert given["InputSchema"] == SCHEMA and given["InAppStreamNames"] == ["SOURCE_SQL_STREAM_001"], given
    start = {"SqlRunConfigurations": [{
        "InputId": given["InputId"], "InputStartingPositionConfiguration": {"InputStartingPosition": "TRIM_HORIZON"}}]}
    put(source, 5, 15)
    analytics.start_application(ApplicationName=name, RunConfiguration=start)
    refused("ResourceInUseException", analytics.start_application, ApplicationName=name)
    wait("the application to run", is_in(name, "RUNNING"))
    wait("a result", lambda: prices(sink) == [15.0])

    # A running application continues with new code.
    code = {"CodeContentUpdate": {"TextContentUpdate": CODE.format(least=20)}}
    updated = analytics.update_application(
        ApplicationName=name, CurrentApplicationVersionId=version,
        ApplicationConfigurationUpdate={"ApplicationCodeConfigurationUpdate": code})["ApplicationDetail"]
    assert updated["ApplicationVersionId"] == 3
    # Until the new code runs, results are those of the old one.
    wait("the new code to run", is_in(name, "RUNNING"))
    put(source, 15, 25)
    wait("a result of the new code", lambda: prices(sink) == [15.0, 25.0])
    analytics.stop_application(ApplicationName=name)
    wait("the application to stop", is_in(name, "READY"))
    put(source, 30)
    position = start["SqlRunConfigurations"][0] | {
        "InputStartingPositionConfiguration": {"InputStartingPosition": "LAST_STOPPED_POINT"}}
    analytics.start_application(ApplicationName=name, RunConfiguration={"SqlRunConfigurations": [position]})
    wait("the records of the pause", lambda: prices(sink) == [15.0, 25.0, 30.0])

    found = analytics.discover_input_schema(ResourceARN=source_arn, ServiceExecutionRole=ROLE)
    columns = [(column["Name"], column["SqlType"]) for column in found["InputSchema"]["RecordColumns"]]
    assert columns == [("ticker", "VARCHAR(64)"), ("price", "INTEGER")], found

    analytics.tag_resource(ResourceARN=arn, Tags=[{"Key": "stage", "Value": "test"}])
    analytics.untag_resource(ResourceARN=arn, TagKeys=["team"])
    assert analytics.list_tags_for_resource(ResourceARN=arn)["Tags"] == [{"Key": "stage", "Value": "test"}]
    functions = {"InputLambdaProcessor": {"ResourceARN": "arn:aws:lambda:us-east-1:000000000000:function:f"}}
    analytics.stop_application(ApplicationName=name)
    changed = analytics.add_application_input_processing_configuration(
        ApplicationName=name, CurrentApplicationVersionId=3, InputId=given["InputId"],
        InputProcessingConfiguration=functions)
    assert changed["InputProcessingConfigurationDescription"]["InputLambdaProcessorDescription"], changed
    changed = analytics.delete_application_input_processing_configuration(
        ApplicationName=name, CurrentApplicationVersionId=4, InputId=given["InputId"])
    prices_table = {"TableName": "NAMES", "ReferenceSchema": SCHEMA,
                    "S3ReferenceDataSource": {"BucketARN": "arn:aws:s3:::shop", "FileKey": "names.json"}}
    changed = analytics.add_application_reference_data_source(
        ApplicationName=name, CurrentApplicationVersionId=5, ReferenceDataSource=prices_table)
    reference = changed["ReferenceDataSourceDescriptions"][0]
    assert reference["S3ReferenceDataSourceDescription"] == prices_table["S3ReferenceDataSource"]
    analytics.delete_application_reference_data_source(
        ApplicationName=name, CurrentApplicationVersionId=6, ReferenceId=reference["ReferenceId"])
    log = "arn:aws:logs:us-east-1:000000000000:log-group:g:log-stream:s"
    changed = analytics.add_application_cloud_watch_logging_option(
        ApplicationName=name, CurrentApplicationVersionId=7, CloudWatchLoggingOption={"LogStreamARN": log})
    option = changed["CloudWatchLoggingOptionDescriptions"][0]
    analytics.delete_application_cloud_watch_logging_option(
        ApplicationName=name, ConditionalToken=described(name)["ConditionalToken"],
        CloudWatchLoggingOptionId=option["CloudWatchLoggingOptionId"])
    output_id = sql(described(name))["OutputDescriptions"][0]["OutputId"]
    analytics.delete_application_output(ApplicationName=name, CurrentApplicationVersionId=9, OutputId=output_id)
    detail = described(name)
    assert sql(detail)["OutputDescriptions"] == [] and detail["ServiceExecutionRole"] == ROLE
    assert analytics.describe_application_version(ApplicationName=name, ApplicationVersionId=10)
    assert len(analytics.list_application_versions(ApplicationName=name)["ApplicationVersionSummaries"]) == 1
    refused("InvalidApplicationConfigurationException", analytics.create_application_snapshot,
            ApplicationName=name, SnapshotName="s")
    names = [it["ApplicationName"] for it in analytics.list_applications(Limit=50)["ApplicationSummaries"]]
    assert name in names
    analytics.delete_application(ApplicationName=name, CreateTimestamp=detail["CreateTimestamp"])
    refused("ResourceNotFoundException", analytics.describe_application, ApplicationName=name)


def snapshots() -> None:
    """An application that adds up all prices returns to a snapshot."""
    source, sink, name = f"prices-{RUN}", f"sums-{RUN}", f"sums-{RUN}"
    code = CODE.format(least=0).replace('"ticker", "price" FROM', '"ticker", SUM("price") OVER (ROWS 9 PRECEDING) FROM')
    analytics.create_application(
        ApplicationName=name, RuntimeEnvironment="SQL-1_0", ServiceExecutionRole=ROLE, ApplicationConfiguration={
            "ApplicationCodeConfiguration": {"CodeContentType": "PLAINTEXT", "CodeContent": {"TextContent": code}},
            "SqlApplicationConfiguration": {
                "Inputs": [{"NamePrefix": "SOURCE_SQL_STREAM", "InputSchema": SCHEMA,
                            "KinesisStreamsInput": {"ResourceARN": stream(source)}}],
                "Outputs": [{"Name": "DESTINATION_SQL_STREAM", "KinesisStreamsOutput": {"ResourceARN": stream(sink)},
                             "DestinationSchema": {"RecordFormatType": "JSON"}}]}})

    def listed() -> list[tuple[str, str]]:
        summaries = analytics.list_application_snapshots(ApplicationName=name)["SnapshotSummaries"]
        return [(it["SnapshotName"], it["SnapshotStatus"]) for it in summaries]

    def restore(snapshot: str) -> dict[str, Any]:
        return {"ApplicationRestoreConfiguration": {"ApplicationRestoreType": "RESTORE_FROM_CUSTOM_SNAPSHOT", "SnapshotName": snapshot}}

    def stop() -> None:
        analytics.stop_application(ApplicationName=name)
        wait("the application to stop", is_in(name, "READY"))

    analytics.start_application(ApplicationName=name)
    wait("the application to run", is_in(name, "RUNNING"))
    put(source, 1, 2)
    wait("the first sums", lambda: prices(sink) == [1, 3])
    analytics.create_application_snapshot(ApplicationName=name, SnapshotName="three")
    wait("the snapshot", lambda: listed() == [("three", "READY")])
    assert analytics.describe_application_snapshot(ApplicationName=name, SnapshotName="three")["SnapshotDetails"]["ApplicationVersionId"] == 1
    refused("ResourceInUseException", analytics.create_application_snapshot, ApplicationName=name, SnapshotName="three")
    put(source, 4)
    want = [1, 3, 7]
    wait("a later sum", lambda: prices(sink) == want)
    for _ in range(2):
        stop()
        refused("ResourceNotFoundException", analytics.start_application, ApplicationName=name, RunConfiguration=restore("other"))
        analytics.start_application(ApplicationName=name, RunConfiguration=restore("three"))
        want.append(7)
        wait("the sum after the snapshot again", lambda: prices(sink) == want)
    # A snapshot just before a stop is taken, too. A start without one continues.
    analytics.create_application_snapshot(ApplicationName=name, SnapshotName="seven")
    stop()
    analytics.delete_application_snapshot(ApplicationName=name, SnapshotName="three", SnapshotCreationTimestamp=0)
    wait("the other snapshot", lambda: listed() == [("seven", "READY")])
    put(source, 8)
    analytics.start_application(ApplicationName=name)
    wait("the next sum", lambda: prices(sink) == [*want, 15])
    # Named snapshots do not count against countMax.
    for number in range(10):
        analytics.create_application_snapshot(ApplicationName=name, SnapshotName=f"later-{number}")
        wait("a later snapshot", lambda: all(status == "READY" for _, status in listed()))
    assert len(listed()) == 11


def version_1_step_by_step() -> None:
    """As the tutorials for version 1 do it: an empty application gets its parts one after the other."""
    source, sink = f"first-{RUN}", f"second-{RUN}"
    name = f"steps-{RUN}"
    summary = version_1.create_application(ApplicationName=name)["ApplicationSummary"]
    assert summary["ApplicationStatus"] == "READY"
    resource = {"ResourceARN": stream(source), "RoleARN": ROLE}
    version_1.add_application_input(ApplicationName=name, CurrentApplicationVersionId=1, Input={
        "NamePrefix": "SOURCE_SQL_STREAM", "KinesisStreamsInput": resource, "InputSchema": SCHEMA})
    version_1.update_application(ApplicationName=name, CurrentApplicationVersionId=2, ApplicationUpdate={
        "ApplicationCodeUpdate": CODE.format(least=0)})
    version_1.add_application_output(ApplicationName=name, CurrentApplicationVersionId=3, Output={
        "Name": "DESTINATION_SQL_STREAM", "DestinationSchema": {"RecordFormatType": "JSON"},
        "KinesisStreamsOutput": {"ResourceARN": stream(sink), "RoleARN": ROLE}})
    detail = version_1.describe_application(ApplicationName=name)["ApplicationDetail"]
    assert detail["InputDescriptions"][0]["KinesisStreamsInputDescription"] == resource, detail
    position = {"Id": detail["InputDescriptions"][0]["InputId"],
                "InputStartingPositionConfiguration": {"InputStartingPosition": "NOW"}}
    version_1.start_application(ApplicationName=name, InputConfigurations=[position])
    wait("the application to run", is_in(name, "RUNNING"))
    put(source, 1)
    wait("a result", lambda: prices(sink) == [1.0])


def pages() -> None:
    found = analytics.get_paginator("list_applications").paginate(PaginationConfig={"PageSize": 1})
    names = [it["ApplicationName"] for page in found for it in page["ApplicationSummaries"]]
    assert names == [f"steps-{RUN}", f"sums-{RUN}"], names
    after = version_1.list_applications(ExclusiveStartApplicationName=names[0])["ApplicationSummaries"]
    assert [it["ApplicationName"] for it in after] == names[1:]


def missing_source() -> None:
    """boto3 drops the member with the reason, so the test reads the reply itself."""
    name, replies = f"typo-{RUN}", []
    source = {"ResourceARN": "arn:aws:kinesis:us-east-1:000000000000:stream/typo", "RoleARN": ROLE}
    version_1.create_application(ApplicationName=name, ApplicationCode=CODE.format(least=0), Inputs=[{
        "NamePrefix": "SOURCE_SQL_STREAM", "KinesisStreamsInput": source, "InputSchema": SCHEMA}])
    analytics.start_application(ApplicationName=name)
    analytics.meta.events.register("after-call", lambda http_response, **_: replies.append(http_response.text))
    wait("the reason", lambda: described(name) and "the stream typo does not exist" in replies[-1])


def command_line() -> None:
    done = subprocess.run(["aws", "kinesisanalyticsv2", "list-applications", "--output", "json"],
                          capture_output=True, text=True, check=True)
    assert f"steps-{RUN}" in [it["ApplicationName"] for it in json.loads(done.stdout)["ApplicationSummaries"]]


version_2()
snapshots()
version_1_step_by_step()
pages()
missing_source()
command_line()
