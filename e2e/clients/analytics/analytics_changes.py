"""Changes a running SQL application in several requests, as Terraform does, while records arrive. No result is lost.

analytics_changes.py [BUCKET]    with a bucket, the application also has a reference table
"""

import itertools
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

import boto3

analytics, kinesis = boto3.client("kinesisanalyticsv2"), boto3.client("kinesis")
BUCKET = sys.argv[1] if sys.argv[1:] else None
NAME = {"ApplicationName": "orders"}
ARN = "arn:aws:kinesis:us-east-1:000000000000:stream/"
STREAMS = ["orders", "first", "second", "tenfold", "prices"]


def wait(what: str, holds: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 300
    while not holds():
        assert time.monotonic() < deadline, f"waited for {what}: {described()}"
        time.sleep(0.05)


def described() -> dict[str, Any]:
    return analytics.describe_application(**NAME)["ApplicationDetail"]


def first_id(kind: str, member: str) -> dict[str, str]:
    sql = described()["ApplicationConfigurationDescription"]["SqlApplicationConfigurationDescription"]
    return {member: sql[f"{kind}Descriptions"][0][member]}


def numbers(stream: str) -> set[int]:
    start = {"ShardId": "shardId-000000000000", "ShardIteratorType": "TRIM_HORIZON"}
    iterator = kinesis.get_shard_iterator(StreamName=stream, **start)["ShardIterator"]
    return {int(record["Data"]) for record in kinesis.get_records(ShardIterator=iterator)["Records"]}


def pump(name: str, query: str) -> str:
    return f"CREATE STREAM {name} (N INT); CREATE PUMP TO_{name} AS INSERT INTO {name} SELECT STREAM {query};"


def output(name: str, stream: str) -> dict[str, Any]:
    schema = {"RecordFormatType": "CSV"}
    return {"Name": name, "KinesisStreamsOutput": {"ResourceARN": ARN + stream}, "DestinationSchema": schema}


def schema(column: str) -> dict[str, Any]:
    return {"RecordFormat": {"RecordFormatType": "CSV"}, "RecordColumns": [{"Name": column, "SqlType": "INT"}]}


def code_update(code: str) -> dict[str, Any]:
    update = {"ApplicationCodeConfigurationUpdate": {"CodeContentUpdate": {"TextContentUpdate": code}}}
    return {"ApplicationConfigurationUpdate": update}


def change(call: Callable[..., Any], **request: object) -> None:
    """Sends a request for the next version, which the caller counts itself, and waits for its end."""

    def is_over() -> bool:
        status = described()["ApplicationStatus"]
        assert status in ("UPDATING", "RUNNING"), status
        return status == "RUNNING"

    call(**NAME, CurrentApplicationVersionId=next(versions), **request)
    wait(call.__name__, is_over)
    # Records arrive in each state.
    count = len(sent)
    wait("more records", lambda: count + 3 <= len(sent))


def send() -> None:
    while not stop.wait(0.05):
        kinesis.put_record(StreamName="orders", PartitionKey="a", Data=f"{len(sent)}\n")
        sent.append(len(sent))


def change_table(code: str) -> None:
    """An update reads the table again. The table goes before the code that joins it."""
    table = boto3.resource("s3").Object(BUCKET, "price.csv")
    table.put(Body=b"100\n")
    location = {"BucketARN": f"arn:aws:s3:::{BUCKET}", "FileKey": "price.csv"}
    source = {"TableName": "T", "S3ReferenceDataSource": location, "ReferenceSchema": schema("PRICE")}
    change(analytics.add_application_reference_data_source, ReferenceDataSource=source)
    change(analytics.add_application_output, Output=output("C", "prices"))
    change(analytics.update_application, **code_update(code + pump("C", "PRICE FROM IN_001 JOIN T ON N < PRICE * 99")))
    wait("the first price", lambda: numbers("prices") == {100})
    table.put(Body=b"200\n")
    change(analytics.update_application)
    wait("the new price", lambda: numbers("prices") == {100, 200})
    change(analytics.delete_application_reference_data_source, **first_id("ReferenceDataSource", "ReferenceId"))
    change(analytics.update_application, **code_update(code))


for name in STREAMS:
    kinesis.create_stream(StreamName=name, ShardCount=1)
for name in STREAMS:
    kinesis.get_waiter("stream_exists").wait(StreamName=name, WaiterConfig={"Delay": 1, "MaxAttempts": 300})
copy, tenfold = pump("A", "N FROM IN_001"), pump("B", "N * 10 FROM IN_001")
analytics.create_application(
    **NAME,
    RuntimeEnvironment="SQL-1_0",
    ServiceExecutionRole="arn:aws:iam::000000000000:role/r",
    ApplicationConfiguration={
        "ApplicationCodeConfiguration": {"CodeContentType": "PLAINTEXT", "CodeContent": {"TextContent": copy}},
        "SqlApplicationConfiguration": {
            "Inputs": [
                {"NamePrefix": "IN", "KinesisStreamsInput": {"ResourceARN": ARN + "orders"}, "InputSchema": schema("N")}
            ],
            "Outputs": [output("A", "first")],
        },
    },
)
position = {"InputId": "1.1", "InputStartingPositionConfiguration": {"InputStartingPosition": "TRIM_HORIZON"}}
analytics.start_application(**NAME, RunConfiguration={"SqlRunConfigurations": [position]})
wait("the start", lambda: described()["ApplicationStatus"] == "RUNNING")
versions, stop = itertools.count(1), threading.Event()
sent: list[int] = []
sender = threading.Thread(target=send, daemon=True)
sender.start()

change(analytics.add_application_output, Output=output("B", "tenfold"))
change(analytics.update_application, **code_update(copy + tenfold))
since = len(sent)
log = "arn:aws:logs:us-east-1:000000000000:log-group:g:log-stream:s"
change(analytics.add_application_cloud_watch_logging_option, CloudWatchLoggingOption={"LogStreamARN": log})
change(analytics.delete_application_output, **first_id("Output", "OutputId"))
change(analytics.add_application_output, Output=output("A", "second"))
if BUCKET:
    change_table(copy + tenfold)
stop.set()
sender.join()
wait("the last result", lambda: sent[-1] in numbers("second") and 10 * sent[-1] in numbers("tenfold"))
assert numbers("first") | numbers("second") == set(sent)
assert {10 * number for number in sent[since:]} <= numbers("tenfold")
