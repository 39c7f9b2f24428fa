"""Manages event source mappings with boto3, and serves their functions: mappings.py PORT

Leat's bindings must lead the function NAME to http://127.0.0.1:PORT/NAME.
"""

import base64
import hashlib
import json
import sys
from concurrent.futures import ThreadPoolExecutor

from aws_lambda_powertools.utilities.parser.models import KinesisDataStreamModel

from e2e.clients.functions.service import Functions, Json, kinesis, lambdas, read_all
from e2e.clients.lib.refusals import refused
from e2e.clients.streams.consumers import wait

INVALID, SHARD = "InvalidParameterValueException", "shardId-000000000000"
functions = Functions("127.0.0.1", int(sys.argv[1]))


def stream(name: str, *data: str | bytes) -> str:
    kinesis.create_stream(StreamName=name, ShardCount=1)
    put(name, *data)
    return kinesis.describe_stream_summary(StreamName=name)["StreamDescriptionSummary"]["StreamARN"]


def put(name: str, *data: str | bytes) -> None:
    for item in data:
        kinesis.put_record(StreamName=name, PartitionKey="key", Data=item)


def create(name: str, source: str, **settings: object) -> Json:
    request = {"FunctionName": name, "EventSourceArn": source, "StartingPosition": "TRIM_HORIZON"}
    return lambdas.create_event_source_mapping(**request | settings)


def operations() -> None:
    source = stream("operations")
    first = create("first", source, BatchSize=7, Tags={"a b": "1", "c": "2", "d": "3"})
    uuid, arn = first["UUID"], first["EventSourceMappingArn"]
    assert first["ResponseMetadata"]["HTTPStatusCode"] == 202 and first["MaximumRetryAttempts"] == -1
    assert uuid in refused("ResourceConflictException", create, name=first["FunctionArn"], source=source)
    assert "not found" in refused(INVALID, create, name="second", source=source + "-missing")
    future = {"StartingPosition": "AT_TIMESTAMP", "StartingPositionTimestamp": "2999-01-01"}
    assert "future" in refused(INVALID, create, name="second", source=source, **future)
    for reason, settings in {
        "no SQS": {"DestinationConfig": {"OnFailure": {"Destination": "arn:aws:sqs:us-east-1:000000000000:q"}}},
        "not found": {"DestinationConfig": {"OnFailure": {"Destination": source + "-missing"}}},
        "also the source": {"DestinationConfig": {"OnFailure": {"Destination": source}}},
        "filters[0]: kind": {"FilterCriteria": {"Filters": [{"Pattern": '{"kind": [1]}'}]}},
        "ScalingConfig": {"ScalingConfig": {"MaximumConcurrency": 2}},
        "tumbling window": {"TumblingWindowInSeconds": 1, "ParallelizationFactor": 2},
    }.items():
        assert reason in refused(INVALID, create, name="second", source=source, **settings)
        assert reason in refused(INVALID, lambdas.update_event_source_mapping, UUID=uuid, **settings)
    assert "does not serve" in refused("UnknownOperationException", lambdas.get_function, FunctionName="first")

    changed = lambdas.update_event_source_mapping(UUID=uuid, FunctionName="second:live", MaximumRetryAttempts=0)
    assert (changed["BatchSize"], changed["MaximumRetryAttempts"]) == (7, 0)
    other = create("first", source)["UUID"]
    refused("ResourceConflictException", lambdas.update_event_source_mapping, UUID=uuid, FunctionName="first")

    def listed(**filters: str) -> set[str]:
        pages = lambdas.get_paginator("list_event_source_mappings").paginate(
            PaginationConfig={"PageSize": 1}, **filters
        )
        return set(pages.search("EventSourceMappings[].UUID"))

    assert listed(EventSourceArn=source) == {uuid, other} and listed(FunctionName="second:live") == {uuid}
    lambdas.untag_resource(Resource=arn, TagKeys=["a b", "c"])
    lambdas.tag_resource(Resource=arn, Tags={"e": ""})
    assert lambdas.list_tags(Resource=arn)["Tags"] == {"d": "3", "e": ""}
    assert lambdas.delete_event_source_mapping(UUID=uuid)["State"] == "Deleting"
    wait(60, "the deletion", lambda: listed(EventSourceArn=source) == {other})
    refused("ResourceNotFoundException", lambdas.get_event_source_mapping, UUID=uuid)


def filters_and_a_split() -> None:
    source = stream("filtered", '{"n": 1}', "text", '{"n": -1}')
    filters = {"Filters": [{"Pattern": '{"data": {"n": [{"numeric": [">", 0]}]}}'}]}
    uuid = create("filtered", source, FilterCriteria=filters, ParallelizationFactor=3, Enabled=False)["UUID"]
    kinesis.split_shard(StreamName="filtered", ShardToSplit=SHARD, NewStartingHashKey=str(2**127))
    put("filtered", '{"n": 2}')
    # A mapping that is enabled needs as long.
    create("unfiltered", source)
    functions.expect("unfiltered", ['{"n": 1}', "text", '{"n": -1}', '{"n": 2}'])
    assert lambdas.get_event_source_mapping(UUID=uuid)["State"] == "Disabled" and not functions.events["filtered"]
    lambdas.update_event_source_mapping(UUID=uuid, Enabled=True)
    functions.expect("filtered", ['{"n": 1}', '{"n": 2}'])
    # An edit repeats nothing.
    lambdas.update_event_source_mapping(UUID=uuid, BatchSize=5)
    put("filtered", '{"n": 3}')
    functions.expect("filtered", ['{"n": 1}', '{"n": 2}', '{"n": 3}'])
    (record,) = KinesisDataStreamModel(**functions.events["filtered"][0]).Records
    stored = read_all("filtered")[0]
    assert (record.eventID, record.eventSourceARN) == (f"{SHARD}:{stored['SequenceNumber']}", source)
    assert record.kinesis.approximateArrivalTimestamp == stored["ApproximateArrivalTimestamp"].timestamp()


def failures() -> None:
    functions.handlers["failing"] = lambda _: {"errorType": "ValueError", "errorMessage": "boom"}
    source, on_failure = stream("failing", "small", "x" * 900_000), {"Destination": stream("failures")}
    uuid = create("failing", source, BisectBatchOnFunctionError=True, DestinationConfig={"OnFailure": on_failure})[
        "UUID"
    ]
    problem = "PROBLEM: the function failed: ValueError: boom"
    wait(60, problem, lambda: lambdas.get_event_source_mapping(UUID=uuid)["LastProcessingResult"] == problem)
    lambdas.update_event_source_mapping(UUID=uuid, MaximumRetryAttempts=1)
    wait(60, "failure records", lambda: len(read_all("failures")) == 2)
    small, large = (json.loads(record["Data"]) for record in read_all("failures"))
    assert base64.b64decode(json.loads(small["payload"])["Records"][0]["kinesis"]["data"]) == b"small"
    assert small["requestContext"]["approximateInvokeCount"] == 2 and "payload" not in large
    assert large["KinesisBatchInfo"]["startSequenceNumber"] == read_all("failing")[1]["SequenceNumber"]


def windows_of_aggregated_records() -> None:
    message = b"\n\x01k" + b"".join(b"\x1a\x05\x08\x00\x1a\x01" + data for data in (b"a", b"b", b"c"))
    source = stream("counted", b"\xf3\x89\x9a\xc2" + message + hashlib.md5(message).digest())
    consumer = kinesis.register_stream_consumer(StreamARN=source, ConsumerName="counter")["Consumer"]["ConsumerARN"]
    functions.handlers["counter"] = lambda event: {"state": {"n": event["state"].get("n", 0) + len(event["Records"])}}
    assert create("counter", consumer, BatchSize=2, TumblingWindowInSeconds=1)["EventSourceArn"] == consumer
    functions.expect("counter", ["a", "b", "c"])
    wait(60, "the final call", lambda: functions.events["counter"][-1]["isFinalInvokeForWindow"])
    assert [event["state"] for event in functions.events["counter"]] == [{}, {"n": 2}, {"n": 3}]


with ThreadPoolExecutor() as threads:
    list(threads.map(lambda check: check(), [operations, filters_and_a_split, failures, windows_of_aggregated_records]))
