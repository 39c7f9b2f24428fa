"""Serves the mapping of a manifest, and changes it with Lambda's API: on_kubernetes.py IP PORT KEY_ID SECRET

The key may change delivery streams, but may not read records.
"""

import sys

import boto3

from e2e.clients.functions.service import Functions, kinesis, lambdas, read_all
from e2e.clients.lib.refusals import refused
from e2e.clients.streams.consumers import wait

functions = Functions(sys.argv[1], int(sys.argv[2]))
functions.handlers["count"] = lambda _: {"errorType": "ValueError"}
kinesis.put_record(StreamName="clicks", PartitionKey="key", Data="poison")
(mapping,) = lambdas.list_event_source_mappings()["EventSourceMappings"]
uuid, source = mapping["UUID"], mapping["EventSourceArn"]
wait(180, "the error", lambda: "ValueError" in lambdas.get_event_source_mapping(UUID=uuid)["LastProcessingResult"])
on_failure = {"OnFailure": {"Destination": source.replace("clicks", "failures")}}
lambdas.update_event_source_mapping(UUID=uuid, MaximumRetryAttempts=0, DestinationConfig=on_failure)
wait(180, "a failure record", lambda: any(b"RetryAttemptsExhausted" in it["Data"] for it in read_all("failures")))
functions.handlers.clear()
kinesis.put_record(StreamName="clicks", PartitionKey="key", Data="good")
wait(180, "the next record", lambda: "good" in functions.received("count"))

request = {"FunctionName": "Other_Function", "EventSourceArn": source, "StartingPosition": "LATEST", "Enabled": False}
limited = boto3.client("lambda", aws_access_key_id=sys.argv[3], aws_secret_access_key=sys.argv[4])
assert "GetRecords" in refused("AccessDeniedException", limited.create_event_source_mapping, **request)
assert "GetRecords" in refused("AccessDeniedException", limited.update_event_source_mapping, UUID=uuid, BatchSize=1)
other = lambdas.create_event_source_mapping(**request)["UUID"]
wait(180, "the new mapping", lambda: lambdas.get_event_source_mapping(UUID=other)["State"] == "Disabled")
for each in (uuid, other):
    assert lambdas.delete_event_source_mapping(UUID=each)["State"] == "Deleting"
wait(180, "the deletion", lambda: not lambdas.list_event_source_mappings()["EventSourceMappings"])
