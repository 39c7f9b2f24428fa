"""Creates resources of all four services at the endpoint in the first argument, for the test of `leat export`."""

import sys
import time
from typing import Any

import boto3

ROLE = "arn:aws:iam::123456789012:role/delivery"
BUCKET = {"RoleARN": ROLE, "BucketARN": "arn:aws:s3:::lake", "Prefix": "in/"}
SECRET = "s3cret-value"


def client(service: str) -> Any:  # noqa: ANN401
    return boto3.client(service, endpoint_url=sys.argv[1], region_name="us-east-1")


def create_streams() -> str:
    """Returns the ARN of the first stream."""
    kinesis = client("kinesis")

    def until_active(name: str) -> str:
        while True:
            summary = kinesis.describe_stream_summary(StreamName=name)["StreamDescriptionSummary"]
            if summary["StreamStatus"] == "ACTIVE":
                return str(summary["StreamARN"])
            time.sleep(0.05)

    kinesis.create_stream(StreamName="Clicks_EU", ShardCount=3)
    arn = until_active("Clicks_EU")
    kinesis.increase_stream_retention_period(StreamName="Clicks_EU", RetentionPeriodHours=72)
    until_active("Clicks_EU")
    kinesis.start_stream_encryption(StreamName="Clicks_EU", EncryptionType="KMS", KeyId="alias/aws/kinesis")
    until_active("Clicks_EU")
    kinesis.add_tags_to_stream(StreamName="Clicks_EU", Tags={f"tag{it:02}": "007" for it in range(12)})
    kinesis.register_stream_consumer(StreamARN=arn, ConsumerName="billing")
    kinesis.create_stream(StreamName="elastic", StreamModeDetails={"StreamMode": "ON_DEMAND"})
    kinesis.create_stream(StreamName="uneven", ShardCount=1)
    until_active("uneven")
    kinesis.split_shard(StreamName="uneven", ShardToSplit="shardId-000000000000", NewStartingHashKey="1000")
    until_active("uneven")
    return arn


def create_deliveries(stream: str) -> None:
    firehose = client("firehose")
    firehose.create_delivery_stream(
        DeliveryStreamName="Clicks_To_Lake",
        DeliveryStreamType="KinesisStreamAsSource",
        KinesisStreamSourceConfiguration={"KinesisStreamARN": stream, "RoleARN": ROLE},
        ExtendedS3DestinationConfiguration=BUCKET
        | {"CompressionFormat": "GZIP", "BufferingHints": {"SizeInMBs": 7, "IntervalInSeconds": 70}},
        Tags=[{"Key": "team", "Value": "web"}],
    )
    firehose.create_delivery_stream(
        DeliveryStreamName="to-splunk",
        SplunkDestinationConfiguration={
            "HECEndpoint": "https://127.0.0.1:1",
            "HECEndpointType": "Raw",
            "HECToken": SECRET,
            "S3Configuration": BUCKET,
        },
    )
    firehose.create_delivery_stream(
        DeliveryStreamName="to-collector",
        HttpEndpointDestinationConfiguration={
            "EndpointConfiguration": {"Url": "https://127.0.0.1:1/in", "AccessKey": SECRET},
            "RequestConfiguration": {"CommonAttributes": [{"AttributeName": "api-key", "AttributeValue": SECRET}]},
            "S3Configuration": BUCKET,
        },
    )


def create_application(stream: str) -> None:
    schema = {
        "RecordFormat": {
            "RecordFormatType": "JSON",
            "MappingParameters": {"JSONMappingParameters": {"RecordRowPath": "$"}},
        },
        "RecordColumns": [{"Name": "PAGE", "Mapping": "$.page", "SqlType": "VARCHAR(9)"}],
    }
    code = "CREATE STREAM O (PAGE VARCHAR(9));\nCREATE PUMP P AS INSERT INTO O SELECT STREAM PAGE FROM IN_001;\n"
    output = {
        "Name": "O",
        "KinesisStreamsOutput": {"ResourceARN": stream.replace("Clicks_EU", "elastic")},
        "DestinationSchema": {"RecordFormatType": "JSON"},
    }
    client("kinesisanalyticsv2").create_application(
        ApplicationName="pages",
        RuntimeEnvironment="SQL-1_0",
        ServiceExecutionRole=ROLE,
        ApplicationConfiguration={
            "SqlApplicationConfiguration": {
                "Inputs": [{"NamePrefix": "IN", "KinesisStreamsInput": {"ResourceARN": stream}, "InputSchema": schema}],
                "Outputs": [output],
            },
            "ApplicationCodeConfiguration": {"CodeContentType": "PLAINTEXT", "CodeContent": {"TextContent": code}},
        },
    )


def create_flink_application() -> None:
    location = {"BucketARN": "arn:aws:s3:::jars", "FileKey": "job.jar"}
    client("kinesisanalyticsv2").create_application(
        ApplicationName="job",
        RuntimeEnvironment="FLINK-1_20",
        ServiceExecutionRole=ROLE,
        ApplicationConfiguration={
            "ApplicationCodeConfiguration": {
                "CodeContentType": "ZIPFILE",
                "CodeContent": {"S3ContentLocation": location},
            },
            "EnvironmentProperties": {
                "PropertyGroups": [{"PropertyGroupId": "db", "PropertyMap": {"password": SECRET, "Description": "x"}}]
            },
            "FlinkApplicationConfiguration": {
                # Without this member, moto does not describe the next one.
                "MonitoringConfiguration": {"ConfigurationType": "DEFAULT"},
                "ParallelismConfiguration": {"ConfigurationType": "CUSTOM", "Parallelism": 4},
            },
        },
    )


def main() -> None:
    if sys.argv[2:] == ["flink"]:
        return create_flink_application()
    stream = create_streams()
    create_deliveries(stream)
    if sys.argv[2:] == ["sql"]:
        create_application(stream)
    client("kinesisvideo").create_stream(StreamName="Front_Door", DataRetentionInHours=48, MediaType="video/h264")
    return None


main()
