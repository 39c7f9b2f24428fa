"""Sends random requests that create or change resources, and checks that the operator accepts all results.

random_requests.py ENDPOINT ROUNDS KUBECTL...

The namespace has the stream `clicks`, the delivery stream `direct` and the video stream `gate`. Requests follow the
models of botocore, with numbers at and between their limits.
"""

import functools
import json
import os
import random
import subprocess
import sys
from collections import Counter
from typing import Any

from botocore import xform_name
from botocore.exceptions import ClientError, ParamValidationError
from botocore.model import Shape

from e2e.clients.platform.permission_calls import VALUES, any_value
from e2e.clients.video.video_client import client, wait

ENDPOINT, ROUNDS, *KUBECTL = sys.argv[1:]
RANDOM = random.Random(os.environ.get("LEAT_TEST_SEED", "0"))
ATTEMPTS = 60
OPERATIONS = {
    "kinesis": """CreateStream IncreaseStreamRetentionPeriod DecreaseStreamRetentionPeriod UpdateMaxRecordSize
        UpdateShardCount EnableEnhancedMonitoring StartStreamEncryption AddTagsToStream PutResourcePolicy""",
    "firehose": "CreateDeliveryStream UpdateDestination StartDeliveryStreamEncryption TagDeliveryStream",
    "kinesisanalyticsv2": "CreateApplication UpdateApplication AddApplicationOutput AddApplicationReferenceDataSource",
    "kinesisvideo": """CreateStream UpdateStream UpdateDataRetention UpdateStreamStorageConfiguration
        UpdateImageGenerationConfiguration UpdateNotificationConfiguration""",
}
NUMBERS = [0, 1, 2, 23, 24, 60, 300, 8_760, 8_761, 17_000, 87_600]
# Many shards would only take time.
CHOICES: dict[str, list[object]] = {
    **dict.fromkeys(["ShardCount", "TargetShardCount"], [1, 2, 2_501]),
    **dict.fromkeys(["KmsKeyId", "KeyId"], ["alias/aws/kinesis", "alias/unknown"]),
    "WarmThroughputMiBps": [0, 1, 10_001],
    "MediaType": ["video/h264", "video/h264,audio/aac", "a/" + "b" * 126],
    "RuntimeEnvironment": ["SQL-1_0", "FLINK-1_20"],
    "Uri": ["s3://lake/images", "s3://a", "http://127.0.0.1:9/"],
    "Url": ["https://127.0.0.1:9/"],
}


@functools.cache
def api(service: str) -> Any:  # noqa: ANN401
    return client(service, ENDPOINT)


def generate(shape: Shape, name: str, known: dict[str, object], rank: int | None) -> object:
    """With a `rank`, each number is that many steps below its largest value."""
    if name in known:
        return known[name]
    if name in CHOICES:
        return RANDOM.choice(CHOICES[name])
    low, high = shape.metadata.get("min", 1), shape.metadata.get("max", 100_000)
    match shape.type_name:
        case "structure":
            share = min(0.6, 1.5 / max(1, len(shape.members) - len(shape.required_members)))
            names = [it for it in shape.members if it in shape.required_members or RANDOM.random() < share]
            return {it: generate(shape.members[it], it, known, rank) for it in names}
        case "list":
            return [generate(shape.member, name, known, rank) for _ in range(RANDOM.choice([1, 1, 2]))]
        case "integer" | "long":
            numbers = sorted({low, high, *(number for number in NUMBERS if low <= number <= high)}, reverse=True)
            return RANDOM.choice(numbers) if rank is None else numbers[rank % len(numbers)]
        case "boolean":
            return RANDOM.random() < 0.5
        case "string" if shape.enum:
            return RANDOM.choice(shape.enum)
        case "string" if name not in VALUES:
            return RANDOM.choice("aZ") * RANDOM.choice([max(low, 1), min(high, 300)])
    return VALUES.get(name, any_value(shape))


def current(service: str) -> dict[str, object]:
    """The members that name the existing resource of a service, and its version."""
    if service == "firehose":
        found = api(service).describe_delivery_stream(DeliveryStreamName="direct")["DeliveryStreamDescription"]
        return {"DeliveryStreamName": "direct", "CurrentDeliveryStreamVersionId": found["VersionId"]}
    if service == "kinesisanalyticsv2":
        found = api(service).describe_application(ApplicationName="sql")["ApplicationDetail"]
        return {"ApplicationName": "sql", "CurrentApplicationVersionId": found["ApplicationVersionId"]}
    if service == "kinesisvideo":
        found = api(service).describe_stream(StreamName="gate")["StreamInfo"]
        return {"StreamName": "gate", "CurrentVersion": found["Version"]}
    return {"StreamName": "clicks"}


def send(service: str, operation: str, stream_arn: str, seeks_limits: bool) -> dict[str, Any] | None:
    """Returns the first request that succeeds."""
    shape = api(service).meta.service_model.operation_model(operation).input_shape
    named = {name: value for name, value in current(service).items() if name in shape.members}
    destinations = [it for it in shape.members if it.endswith(("DestinationConfiguration", "DestinationUpdate"))]
    for attempt in range(ATTEMPTS):
        rank = attempt // 4 if seeks_limits else None
        if operation.startswith("Create"):
            named = dict.fromkeys(named, RANDOM.choice(["a", "A_.", "a" * 50]) + str(RANDOM.getrandbits(32)))
        known = dict.fromkeys(["ResourceARN", "KinesisStreamARN"], stream_arn)
        request = generate(shape, "", known, rank)
        for surplus in ["StreamARN", "StreamId", "ConditionalToken", *destinations]:
            request.pop(surplus, None)
        if destinations:
            chosen = RANDOM.choice(destinations)
            request[chosen] = generate(shape.members[chosen], chosen, known, rank)
        request |= named or {"StreamARN" if "StreamARN" in shape.members else "ResourceARN": stream_arn}
        try:
            getattr(api(service), xform_name(operation))(**request)
        except ClientError, ParamValidationError:
            continue
        return request
    return None


def reconciled() -> list[dict[str, Any]]:
    """All resources, once the operator has seen their specs."""
    listed = subprocess.check_output([*KUBECTL, "get", "streams,dstream,aapp,videostreams", "--output=json"])
    resources = json.loads(listed)["items"]
    is_seen = all(it["status"]["observedGeneration"] == it["metadata"]["generation"] for it in resources)
    return resources if is_seen else []


def check(requests: object) -> None:
    resources = {(it["kind"], it["metadata"]["name"]): it for it in wait("the operator", reconciled)}
    for key, resource in resources.items():
        [accepted] = (it for it in resource["status"]["conditions"] if it["type"] == "Accepted")
        assert accepted["status"] == "True", f"{key}: {accepted['message']}, after {requests}"


def main() -> None:
    summary = api("kinesis").describe_stream_summary(StreamName="clicks")["StreamDescriptionSummary"]
    application = {name: VALUES[name] for name in ["ApplicationName", "RuntimeEnvironment", "ServiceExecutionRole"]}
    api("kinesisanalyticsv2").create_application(**application)
    operations = {service: names.split() for service, names in OPERATIONS.items()}
    successes = Counter({(service, name): 0 for service, names in operations.items() for name in names})
    for number in range(int(ROUNDS)):
        # A second change of a resource before the check could hide the first.
        for step in range(max(map(len, operations.values()))):
            calls = [(service, names[step]) for service, names in operations.items() if step < len(names)]
            requests = {call: send(*call, summary["StreamARN"], seeks_limits=number % 2 == 0) for call in calls}
            successes.update(call for call, request in requests.items() if request)
            check(requests)
    print(successes)
    assert all(successes.values()), "an operation has never succeeded"


main()
