"""Uses lease tables as the KCL does: boto3_tables.py before | after

Between the two, the test kills the server.
"""

import sys
import time

import boto3
from botocore.exceptions import ClientError

from e2e.clients.tables.connection import Json, attribute_definitions, definition, key_schema

dynamodb = boto3.client("dynamodb")
TABLE = {"TableName": "Order_Counter"}
SHARDS = [f"shard-{number}" for number in range(9)]


def lease(shard: str) -> Json:
    return TABLE | {"Key": {"leaseKey": {"S": shard}}}


def refused(operation: str, text: str, **members: object) -> Json:
    try:
        getattr(dynamodb, operation)(**members)
    except ClientError as error:
        assert text in str(error), error
        return error.response
    raise AssertionError(f"{operation} is not refused with {text}")


def keys(operation: str, **members: object) -> list[str]:
    pages = dynamodb.get_paginator(operation).paginate(**TABLE, Limit=2, **members)
    return [item["leaseKey"]["S"] for page in pages for item in page["Items"]]


def create(**members: object) -> Json:
    created = dynamodb.create_table(**definition(TABLE["TableName"], leaseKey="S"), **members)
    dynamodb.get_waiter("table_exists").wait(**TABLE, WaiterConfig={"Delay": 1, "MaxAttempts": 300})
    return created["TableDescription"]


def take_leases() -> None:
    for shard in SHARDS:
        dynamodb.put_item(**TABLE, Item=lease(shard)["Key"], Expected={"leaseKey": {"Exists": False}})
    updates = {"leaseOwner": {"Value": {"S": "w1"}}, "leaseCounter": {"Action": "ADD", "Value": {"N": "1"}}}
    take = {"AttributeUpdates": updates, "Expected": {"leaseOwner": {"Exists": False}}}
    for shard in SHARDS[:3]:
        assert dynamodb.update_item(**lease(shard), **take, ReturnValues="ALL_NEW")["Attributes"]["leaseCounter"] == {
            "N": "1"
        }
    lost = refused(
        "update_item",
        "ConditionalCheckFailed",
        **lease(SHARDS[0]),
        **take,
        ReturnValuesOnConditionCheckFailure="ALL_OLD",
    )
    assert lost["Item"]["leaseOwner"] == {"S": "w1"}


def before() -> None:
    refused("describe_table", "ResourceNotFoundException", **TABLE)
    arn = create(DeletionProtectionEnabled=True, Tags=[{"Key": "a", "Value": "1"}], SSESpecification={"Enabled": True})[
        "TableArn"
    ]
    assert arn.split(":")[4] == boto3.client("sts").get_caller_identity()["Account"]
    refused("create_table", "ResourceInUseException", **definition(TABLE["TableName"], leaseKey="S"))
    take_leases()
    index = {
        "IndexName": "owners",
        "KeySchema": key_schema("leaseOwner", "leaseKey"),
        "Projection": {"ProjectionType": "KEYS_ONLY"},
    }
    types = attribute_definitions({"leaseOwner": "S", "leaseKey": "S"})
    updated = dynamodb.update_table(
        **TABLE, AttributeDefinitions=types, GlobalSecondaryIndexUpdates=[{"Create": index}]
    )
    assert updated["TableDescription"]["GlobalSecondaryIndexes"][0]["IndexStatus"] == "ACTIVE"
    dynamodb.tag_resource(ResourceArn=arn, Tags=[{"Key": "b", "Value": "2"}])
    dynamodb.untag_resource(ResourceArn=arn, TagKeys=["a"])
    assert dynamodb.list_tags_of_resource(ResourceArn=arn)["Tags"] == [{"Key": "b", "Value": "2"}]

    refused("execute_statement", "does not serve 'ExecuteStatement'", Statement="SELECT 1")
    refused("update_table", "StreamSpecification", **TABLE, StreamSpecification={"StreamEnabled": True})
    refused(
        "update_continuous_backups",
        "no point-in-time",
        **TABLE,
        PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True},
    )
    refused("put_item", "400 KB", **TABLE, Item={"leaseKey": {"S": "large"}, "data": {"B": bytes(410_000)}})
    refused("scan", "levels of nesting", **TABLE, FilterExpression="(" * 4_000)


def check_time_to_live() -> None:
    now = int(time.time())
    # Only the first has expired. The others are in the future, mean "never", are milliseconds, or are not a number.
    times = [{"N": str(now - 60)}, {"N": str(now + 3_600)}, {"N": "0"}, {"N": str(now * 999)}, {"S": str(now - 60)}]
    for shard, expires in zip(SHARDS, times, strict=False):
        dynamodb.update_item(
            **lease(shard), UpdateExpression="SET expires = :at", ExpressionAttributeValues={":at": expires}
        )
    dynamodb.update_time_to_live(**TABLE, TimeToLiveSpecification={"Enabled": True, "AttributeName": "expires"})
    while "Item" in dynamodb.get_item(**lease(SHARDS[0])):
        assert time.time() < now + 60
    assert keys("scan") == SHARDS[1:]


def after() -> None:
    assert dynamodb.list_tables()["TableNames"] == [TABLE["TableName"]]
    segments = [keys("scan", Segment=number, TotalSegments=3) for number in range(3)]
    assert sorted(sum(segments, [])) == SHARDS and SHARDS not in segments
    owned = {"KeyConditionExpression": "leaseOwner = :owner", "ExpressionAttributeValues": {":owner": {"S": "w1"}}}
    assert keys("query", IndexName="owners", ScanIndexForward=False, **owned) == SHARDS[2::-1]
    check_time_to_live()

    refused("delete_table", "protected", **TABLE)
    dynamodb.update_table(**TABLE, DeletionProtectionEnabled=False)
    dynamodb.delete_table(**TABLE)
    refused("get_item", "ResourceNotFoundException", **lease(SHARDS[1]))
    create()
    assert keys("scan") == []


{"before": before, "after": after}[sys.argv[1]]()
