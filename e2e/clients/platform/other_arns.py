"""Uses Leat's resources by ARNs of another account or region: other_arns.py strict|lenient

A strict server has --account-id.
"""

import os
import sys
from collections.abc import Callable
from typing import Any

import boto3

from e2e.clients.lib.refusals import refused

ROLE = "arn:aws:iam::000000000000:role/any"
endpoint = os.environ["AWS_ENDPOINT_URL_KINESIS"]
kinesis, firehose, analytics, video, lambdas = (
    boto3.client(name, endpoint_url=endpoint)
    for name in ["kinesis", "firehose", "kinesisanalyticsv2", "kinesisvideo", "lambda"]
)
Calls = list[tuple[Callable[..., object], dict[str, Any]]]


def delivery(name: str, stream: str) -> dict[str, Any]:
    return {
        "DeliveryStreamName": name,
        "DeliveryStreamType": "KinesisStreamAsSource",
        "KinesisStreamSourceConfiguration": {"KinesisStreamARN": stream, "RoleARN": ROLE},
        "S3DestinationConfiguration": {"RoleARN": ROLE, "BucketARN": "arn:aws:s3:::lake"},
    }


def application(name: str, stream: str) -> dict[str, Any]:
    schema = {"RecordFormat": {"RecordFormatType": "JSON"}, "RecordColumns": [{"Name": "n", "SqlType": "INT"}]}
    inputs = [{"NamePrefix": "IN", "KinesisStreamsInput": {"ResourceARN": stream}, "InputSchema": schema}]
    return {
        "ApplicationName": name,
        "RuntimeEnvironment": "SQL-1_0",
        "ServiceExecutionRole": ROLE,
        "ApplicationConfiguration": {"SqlApplicationConfiguration": {"Inputs": inputs}},
    }


def create() -> list[str]:
    kinesis.create_stream(StreamName="orders", ShardCount=1)
    stream = kinesis.describe_stream_summary(StreamName="orders")["StreamDescriptionSummary"]["StreamARN"]
    mapping = {"EventSourceArn": stream, "FunctionName": "f", "StartingPosition": "LATEST", "Enabled": False}
    return [
        stream,
        kinesis.register_stream_consumer(StreamARN=stream, ConsumerName="billing")["Consumer"]["ConsumerARN"],
        analytics.create_application(**application("own", stream))["ApplicationDetail"]["ApplicationARN"],
        lambdas.create_event_source_mapping(**mapping)["EventSourceMappingArn"],
        video.create_stream(StreamName="gate")["StreamARN"],
        video.create_signaling_channel(ChannelName="door")["ChannelARN"],
    ]


def changes(stream: str, consumer: str, app: str, mapping: str, camera: str, channel: str) -> Calls:
    return [
        (analytics.tag_resource, {"ResourceARN": app, "Tags": [{"Key": "a", "Value": "b"}]}),
        (lambdas.tag_resource, {"Resource": mapping, "Tags": {"StreamARN": "arn:aws:kinesis:a:1:stream/b"}}),
        (video.tag_resource, {"ResourceARN": channel, "Tags": [{"Key": "a", "Value": "b"}]}),
        (video.delete_signaling_channel, {"ChannelARN": channel}),
        (video.delete_stream, {"StreamARN": camera}),
        (kinesis.tag_resource, {"ResourceARN": stream, "Tags": {"StreamARN": "arn:aws:kinesis:a:1:stream/b"}}),
        (kinesis.increase_stream_retention_period, {"StreamARN": stream, "RetentionPeriodHours": 48}),
        (kinesis.deregister_stream_consumer, {"ConsumerARN": consumer}),
        (kinesis.delete_stream, {"StreamName": "orders", "StreamARN": stream, "EnforceConsumerDeletion": True}),
    ]


def uses(name: str, stream: str, camera: str) -> Calls:
    return [
        (kinesis.list_shards, {"StreamARN": stream}),
        (kinesis.put_records, {"StreamARN": stream, "Records": [{"Data": b"x", "PartitionKey": "k"}]}),
        (kinesis.register_stream_consumer, {"StreamARN": stream, "ConsumerName": name}),
        (video.describe_stream, {"StreamARN": camera}),
        (firehose.create_delivery_stream, delivery(name, stream)),
        (analytics.create_application, application(name, stream)),
    ]


def check(calls: Calls, *, is_refused: bool) -> None:
    for call, request in calls:
        if is_refused:
            assert "another account or region" in refused("InvalidArgumentException", call, **request), request
        else:
            call(**request)


own = create()
for name, part, other in [("account", "000000000000", "111122223333"), ("region", "us-east-1", "eu-west-1")]:
    arns = [arn.replace(part, other) for arn in own]
    check(changes(*arns), is_refused=True)
    check(uses(name, arns[0], arns[4]), is_refused=sys.argv[1] == "strict")
check(uses("same", own[0], own[4]) + changes(*own), is_refused=False)
