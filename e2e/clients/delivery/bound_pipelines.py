"""Creates delivery streams whose definitions have only the names of AWS, for the bindings in docs/bindings.md.

bound_pipelines.py parquet FUNCTION...   a function, a table in Glue, Parquet and a backup
bound_pipelines.py others SEARCH CATALOG a search domain, and an Iceberg table
bound_pipelines.py limits                what this account can try with the credentials of its bindings
bound_pipelines.py stranger              the same for an account that was given only the bucket "shared"
"""

import base64
import io
import json
import sys
import urllib.request
from collections.abc import Callable
from datetime import datetime
from typing import Any

import boto3
import pyarrow as pa
import pyarrow.parquet as pq
from botocore.exceptions import ClientError

from e2e.clients.lib.commands import wait_for

ROLE = "arn:aws:iam::000000000000:role/delivery"
SOON = {"SizeInMBs": 64, "IntervalInSeconds": 1}
firehose, kinesis = boto3.client("firehose"), boto3.client("kinesis")
lake = boto3.resource("s3", aws_access_key_id="leatkey", aws_secret_access_key="leatsecret").Bucket("lake")


def bucket(prefix: str, name: str = "lake") -> dict[str, Any]:
    return {"RoleARN": ROLE, "BucketARN": f"arn:aws:s3:::{name}", "Prefix": f"{prefix}/", "BufferingHints": SOON}


def function(name: str) -> dict[str, Any]:
    arn = {
        "ParameterName": "LambdaArn",
        "ParameterValue": f"arn:aws:lambda:us-east-1:000000000000:function:{name}:$LATEST",
    }
    return {"Enabled": True, "Processors": [{"Type": "Lambda", "Parameters": [arn]}]}


def to_http(secret: str, url: str, backup: str = "lake") -> dict[str, Any]:
    arn = f"arn:aws:secretsmanager:us-east-1:000000000000:secret:{secret}-Qx7LmB"
    return {
        "EndpointConfiguration": {"Url": url},
        "SecretsManagerConfiguration": {"Enabled": True, "SecretARN": arn},
        "S3Configuration": bucket("http", backup),
    }


def describe(name: str) -> dict[str, Any]:
    return firehose.describe_delivery_stream(DeliveryStreamName=name)["DeliveryStreamDescription"]


def create(name: str, kind: str, destination: dict[str, Any], **source: object) -> None:
    firehose.create_delivery_stream(
        DeliveryStreamName=name, **{f"{kind}DestinationConfiguration": destination}, **source
    )
    wait_for(lambda: describe(name)["DeliveryStreamStatus"], "ACTIVE")


def check_refused(text: str, kind: str, destination: dict[str, Any]) -> None:
    try:
        create("refused", kind, destination)
    except ClientError as error:
        assert text in str(error), error
    else:
        raise AssertionError(f"accepted: {destination}")


def check_failure(name: str, text: str) -> None:
    def details() -> str:
        found = describe(name).get("FailureDescription", {}).get("Details", "")
        return text if text in found else found

    wait_for(details, text)


def objects(prefix: str) -> list[bytes]:
    return [it.get()["Body"].read() for it in lake.objects.filter(Prefix=prefix)]


def parquet(*functions: str) -> None:
    glue = boto3.client("glue")
    glue.create_database(DatabaseInput={"Name": "shop"})
    columns = [{"Name": "id", "Type": "int"}, {"Name": "item", "Type": "string"}]
    glue.create_table(DatabaseName="shop", TableInput={"Name": "orders", "StorageDescriptor": {"Columns": columns}})
    conversion = {
        "SchemaConfiguration": {"RoleARN": ROLE, "DatabaseName": "shop", "TableName": "orders"},
        "InputFormatConfiguration": {"Deserializer": {"OpenXJsonSerDe": {}}},
        "OutputFormatConfiguration": {"Serializer": {"ParquetSerDe": {}}},
    }
    kinesis.create_stream(StreamName="orders", ShardCount=1)
    kinesis.get_waiter("stream_exists").wait(StreamName="orders", WaiterConfig={"Delay": 1, "MaxAttempts": 120})
    source = {
        "RoleARN": ROLE,
        "KinesisStreamARN": kinesis.describe_stream(StreamName="orders")["StreamDescription"]["StreamARN"],
    }
    for name in functions:
        destination = bucket(f"{name}/rows") | {
            "ErrorOutputPrefix": f"{name}/errors/",
            "ProcessingConfiguration": function(name),
            "DataFormatConversionConfiguration": conversion,
            "S3BackupMode": "Enabled",
            "S3BackupConfiguration": bucket(f"{name}/copies"),
        }
        create(
            name,
            "ExtendedS3",
            destination,
            DeliveryStreamType="KinesisStreamAsSource",
            KinesisStreamSourceConfiguration=source,
        )
    records = [json.dumps({"id": at, "item": "grüner tea"}, ensure_ascii=False).encode() for at in range(400)] + [
        b"drop",
        b"fail",
    ]
    assert (
        kinesis.put_records(StreamName="orders", Records=[{"Data": it, "PartitionKey": "k"} for it in records])[
            "FailedRecordCount"
        ]
        == 0
    )

    def check(name: str) -> None:
        wait_for(
            lambda: [
                base64.b64decode(json.loads(line)["rawData"])
                for it in objects(f"{name}/errors/")
                for line in it.splitlines()
            ],
            [b"fail"],
        )
        rows = [{"id": at, "item": "grüner jam"} for at in range(400)]
        wait_for(
            lambda: [
                row
                for it in objects(f"{name}/rows/")
                for row in pq.ParquetFile(io.BytesIO(it)).read(use_threads=False).to_pylist()
            ],
            rows,
        )
        wait_for(lambda: b"".join(objects(f"{name}/copies/")), b"".join(records))
        wait_for(lambda: describe(name).get("FailureDescription"), None)

    for name in functions:
        check(name)


def others(search: str, catalog_uri: str) -> None:
    from pyiceberg.catalog.rest import RestCatalog

    key = {"s3.access-key-id": "leatkey", "s3.secret-access-key": "leatsecret", "s3.region": "us-east-1"}
    catalog = RestCatalog("test", uri=catalog_uri, **key, **{"s3.endpoint": lake.meta.client.meta.endpoint_url})
    catalog.create_namespace("shop")
    table = catalog.create_table("shop.orders", pa.schema({"item": pa.string(), "at": pa.timestamp("us")}))
    common = {
        "RoleARN": ROLE,
        "BufferingHints": SOON,
        "S3Configuration": bucket("refused"),
        "ProcessingConfiguration": function("go"),
    }
    tables = [{"DestinationDatabaseName": "shop", "DestinationTableName": "orders"}]
    glue = {"CatalogARN": "arn:aws:glue:us-east-1:000000000000:catalog/s3tablescatalog/shop"}
    create("table", "Iceberg", common | {"CatalogConfiguration": glue, "DestinationTableConfigurationList": tables})
    domain = "arn:aws:es:us-east-1:000000000000:domain/logs"
    create("search", "Amazonopensearchservice", common | {"DomainARN": domain, "IndexName": "orders"})
    assert describe("search")["Destinations"][0]["AmazonopensearchserviceDestinationDescription"]["DomainARN"] == domain
    for name in ["table", "search"]:
        firehose.put_record(DeliveryStreamName=name, Record={"Data": b'{"item": "tea", "at": 1700000000123456}'})
    wait_for(
        lambda: table.refresh().scan().to_arrow().to_pylist(),
        [{"item": "jam", "at": datetime.fromisoformat("2023-11-14 22:13:20.123456")}],
    )

    def documents() -> int | OSError:
        try:
            return json.load(urllib.request.urlopen(f"{search}/orders*/_count?q=jam"))["count"]
        except OSError as error:  # The index is being created.
            return error

    wait_for(documents, 1)


def limits() -> None:
    check_refused("bucket bank has no binding", "ExtendedS3", bucket("any", "bank"))
    check_refused("bound to other addresses", "HttpEndpoint", to_http("prod/collector", "http://127.0.0.1:1/other"))
    redshift = {
        "RoleARN": ROLE,
        "ClusterJDBCURL": "jdbc:redshift://127.0.0.1:1/db",
        "Username": "any",
        "Password": "any password",
    }
    check_refused(
        "needs IAM_ROLE",
        "Redshift",
        redshift | {"CopyCommand": {"DataTableName": "t"}, "S3Configuration": bucket("copy")},
    )
    check_refused("shop-keys is not offered", "HttpEndpoint", to_http("shop-keys", "http://127.0.0.1:1/other"))
    create("unreachable", "HttpEndpoint", to_http("prod/collector", "http://127.0.0.1:1/collect"))
    create("no-bucket", "ExtendedS3", bucket("any", "shop-missing"))
    check_failure("unreachable", "cannot reach the destination: connection failed")
    check_failure("no-bucket", "NoSuchBucket")


def stranger() -> None:
    check_refused("bucket lake has no binding", "ExtendedS3", bucket("stranger"))
    check_refused(
        "function python:$LATEST has no binding",
        "ExtendedS3",
        bucket("any", "shared") | {"ProcessingConfiguration": function("python")},
    )
    check_refused("is not offered", "HttpEndpoint", to_http("prod/collector", "http://127.0.0.1:1/collect", "shared"))


COMMANDS: dict[str, Callable[..., None]] = {
    "parquet": parquet,
    "others": others,
    "limits": limits,
    "stranger": stranger,
}
COMMANDS[sys.argv[1]](*sys.argv[2:])
