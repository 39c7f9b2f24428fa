"""Compares the server with the service model of botocore. Every operation, every member of a request or a reply, and
every error must either occur in this test, or be in one of the lists below, with the name of another test or with the
reason why it never occurs.

To check the members of requests, the test sends each with a value of a wrong type: the server reports the wrong type
only if it knows the member. Replies and errors are collected from the scenarios of boto3_core and boto3_whole, and from
errors that are provoked here. The lists are checked, too: they must not contain anything that occurs here, the named
tests must exist, and the server's sources must not create the errors that never occur.
"""

import json
import time
from concurrent.futures import ThreadPoolExecutor

from botocore import xform_name

from e2e.clients.lib.model import ROOT, WRONG, ServiceModel, body_of, members_of, nested

MODEL = ServiceModel("kinesis")

from e2e.clients.streams import boto3_core  # noqa: E402  (runs its scenario, so the model must record events before)
from e2e.clients.streams import boto3_whole  # noqa: E402

OPERATIONS, SHAPES = MODEL.operations, MODEL.shapes
NAME = "coverage"

# The server replies to these operations with an UnknownOperationException that has the reason.
UNSUPPORTED_OPERATIONS = {name for name in OPERATIONS if "Channel" in name or "Queue" in name}

# Members of requests that the server ignores.
UNSUPPORTED_INPUT = {
    "StreamId": "AWS: 'Not Implemented. Reserved for future use.'",
}

STREAMS_API = "dataplane/streams/streams-api/tests/it/main.rs"
WHOLE = "e2e/tests/standalone/whole.rs"
LIMITS = (WHOLE, "a_stream_with_aws_limits_throttles_like_aws")
MISSING_KEY = (WHOLE, "a_key_missing_in_the_key_file_is_reported_by_name")
OTHER_ACCOUNTS = (WHOLE, "a_resource_policy_gives_other_accounts_access")
BEING_CHANGED = (STREAMS_API, "a_stream_that_is_not_active_is_in_use")
COMMITMENT = (STREAMS_API, "a_commitment_lasts_a_day")
TOKENS = (STREAMS_API, "tokens_expire_after_five_minutes")

# Members of replies and errors that occur in another test.
SEEN_ELSEWHERE = {
    ("DescribeAccountSettings", ".MinimumThroughputBillingCommitment.EndedAt"): COMMITMENT,
    # The test reads this member from DescribeAccountSettings, whose reply has the same type.
    ("UpdateAccountSettings", ".MinimumThroughputBillingCommitment.EndedAt"): COMMITMENT,
    ("PutRecords", ".Records.ErrorCode"): LIMITS,
    ("PutRecords", ".Records.ErrorMessage"): LIMITS,
    ("PutRecord", "ProvisionedThroughputExceededException"): LIMITS,
    ("GetRecords", "ProvisionedThroughputExceededException"): LIMITS,
    ("RegisterStreamConsumer", "LimitExceededException"): LIMITS,
    ("GetRecords", "ExpiredIteratorException"): (STREAMS_API, "iterators_expire_after_five_minutes"),
    ("ListStreams", "ExpiredNextTokenException"): TOKENS,
    ("ListShards", "ExpiredNextTokenException"): TOKENS,
    ("ListStreamConsumers", "ExpiredNextTokenException"): TOKENS,
} | {
    (operation, "KMSNotFoundException"): MISSING_KEY for operation in ("PutRecord", "PutRecords", "GetRecords")
} | {
    (operation, "AccessDeniedException"): OTHER_ACCOUNTS
    for operation in ("DeleteResourcePolicy", "GetResourcePolicy", "PutResourcePolicy")
} | {
    (operation, "ResourceInUseException"): BEING_CHANGED
    for operation in ("DecreaseStreamRetentionPeriod", "DisableEnhancedMonitoring", "EnableEnhancedMonitoring",
                      "IncreaseStreamRetentionPeriod", "MergeShards", "SplitShard", "StartStreamEncryption",
                      "StopStreamEncryption", "UpdateMaxRecordSize", "UpdateShardCount", "UpdateStreamMode",
                      "UpdateStreamRecordDistributionStrategy", "UpdateStreamWarmThroughput")
}

# Members of replies and errors that never occur, with the reason.
NEVER_RETURNED = {
    ("DescribeStreamSummary", ".StreamDescriptionSummary.StreamId"): "see StreamId above",
    ("GetShardIterator", "ProvisionedThroughputExceededException"):
        "reading the position from a shard does not count towards its five reads a second",
    ("PutRecords", "ProvisionedThroughputExceededException"): "the ErrorCode of each record has it, as on AWS",
    ("CreateStream", "LimitExceededException"):
        "the number of streams is not limited; too many shards for a stream are an InvalidArgumentException",
    ("SubscribeToShard", "LimitExceededException"):
        "a call too soon after another subscription is a ResourceInUseException; the rate of calls is not limited",
} | {
    (operation, "LimitExceededException"): "the number of shards in an account is not limited"
    for operation in ("MergeShards", "SplitShard")
} | {
    (operation, "LimitExceededException"): "the number of calls per day is not limited"
    for operation in ("StartStreamEncryption", "StopStreamEncryption", "UpdateStreamMode")
} | {
    (operation, "LimitExceededException"):
        "more than 50 tags are an InvalidArgumentException; the rate of calls is not limited"
    for operation in ("AddTagsToStream", "TagResource")
} | {
    (operation, "LimitExceededException"): "AWS limits the rate of calls, Leat does not"
    for operation in ("DecreaseStreamRetentionPeriod", "DeleteResourcePolicy", "DeleteStream",
                      "DeregisterStreamConsumer", "DescribeAccountSettings", "DescribeLimits", "DescribeStream",
                      "DescribeStreamConsumer", "DescribeStreamSummary", "DisableEnhancedMonitoring",
                      "EnableEnhancedMonitoring", "GetResourcePolicy", "IncreaseStreamRetentionPeriod", "ListShards",
                      "ListStreamConsumers", "ListStreams", "ListTagsForResource", "ListTagsForStream",
                      "PutResourcePolicy", "RemoveTagsFromStream", "UntagResource", "UpdateMaxRecordSize",
                      "UpdateStreamRecordDistributionStrategy", "UpdateStreamWarmThroughput")
} | {
    (operation, "InvalidArgumentException"):
        "the members have constraints, but no further rules; only a Kubernetes API server may add rules"
    for operation in ("DeleteResourcePolicy", "GetResourcePolicy", "ListTagsForResource",
                      "UpdateAccountSettings", "UpdateMaxRecordSize", "UpdateStreamMode",
                      "UpdateStreamRecordDistributionStrategy")
} | {
    (operation, "ResourceInUseException"): "these calls work while a stream is being changed"
    for operation in ("GetResourcePolicy", "ListShards", "ListStreamConsumers", "ListTagsForResource")
} | {
    (operation, "ResourceInUseException"):
        "changes are made one after another; a call fails only after sixteen conflicts with changes of other gateways"
    for operation in ("AddTagsToStream", "DeleteResourcePolicy", "PutResourcePolicy", "RemoveTagsFromStream",
                      "TagResource", "UntagResource")
} | {
    (operation, "InternalFailureException"): "bugs are an InternalFailure, and disk errors are a ServiceUnavailable"
    for operation in ("DeleteResourcePolicy", "GetRecords", "GetResourcePolicy", "GetShardIterator",
                      "ListTagsForResource", "PutRecord", "PutRecords", "PutResourcePolicy", "TagResource",
                      "UntagResource")
} | {
    (operation, error): reason
    for operation in ("GetRecords", "PutRecord", "PutRecords", "StartStreamEncryption")
    for error, reason in {
        "KMSDisabledException": "keys in the key file have no state",
        "KMSInvalidStateException": "keys in the key file have no state",
        "KMSAccessDeniedException": "keys in the key file have no permissions",
        "KMSOptInRequired": "Leat does not need an account with AWS KMS",
        "KMSThrottlingException": "reading the key file is not limited",
    }.items()
}

# The source files that create the errors which most operations never return. For each new file, add a test of its
# operation, here or in SEEN_ELSEWHERE.
CRATES = ROOT / "dataplane"
SOURCES = ("streams/streams-api/src", "platform/aws-service/src")
CREATED_IN = {
    "LimitExceededException": {
        "streams/streams-api/src/inspection/search_records.rs",  # Not AWS's operation. See records.spec.ts.
        "streams/streams-api/src/ops/register_stream_consumer.rs",
        "streams/streams-api/src/ops/update_shard_count.rs",
        "platform/aws-service/src/errors.rs",  # For UpdateAccountSettings, when another change was faster.
    },
    # In the events of SubscribeToShard, not as its error.
    "InternalFailureException": {"streams/streams-api/src/subscription.rs"},
    "KMSDisabledException": set(),
    "KMSInvalidStateException": set(),
    "KMSAccessDeniedException": set(),
    "KMSOptInRequired": set(),
    "KMSThrottlingException": set(),
}

def call(operation, body):
    status, reply = boto3_whole.send(json.dumps(body).encode(),
                                     **{"X-Amz-Target": f"Kinesis_20131202.{operation}"})
    return status, json.loads(reply) if reply else {}


def missing_inputs():
    for operation in OPERATIONS:
        if operation in UNSUPPORTED_OPERATIONS:
            continue
        for path, kind in MODEL.inputs(operation, UNSUPPORTED_INPUT):
            status, reply = call(operation, nested(path, WRONG[kind]))
            if (status, reply.get("__type")) != (400, "SerializationException"):
                yield f"{operation}: {'.'.join(map(str, path))} of the request is unknown to the server: {reply}"


def missing_operations():
    for operation in OPERATIONS:
        status, reply = call(operation, {"Junk": 1})
        is_unknown = reply.get("__type") == "UnknownOperationException"
        if is_unknown != (operation in UNSUPPORTED_OPERATIONS):
            yield f"{operation}: {reply}"
        if is_unknown and "not supported by this service" not in reply["message"]:
            yield f"{operation}: the error has no reason: {reply}"


MISSING_STREAM = "arn:aws:kinesis:us-east-1:000000000000:stream/missing"
# Valid values of members.
VALID = {
    "Tags": {"k": "v"}, "TagKeys": ["k"], "RetentionPeriodHours": 48, "ShardLevelMetrics": ["ALL"],
    "ShardId": "shardId-000000000000", "ShardIteratorType": "LATEST", "ShardToMerge": "shardId-000000000000",
    "AdjacentShardToMerge": "shardId-000000000001", "Data": b"x", "PartitionKey": "k",
    "Records": [{"Data": b"x", "PartitionKey": "k"}], "Policy": None, "ConsumerName": "c",
    "ShardToSplit": "shardId-000000000000", "NewStartingHashKey": "100", "EncryptionType": "KMS",
    "KeyId": "alias/aws/kinesis", "StartingPosition": {"Type": "LATEST"}, "MaxRecordSizeInKiB": 2048,
    "TargetShardCount": 2, "ScalingType": "UNIFORM_SCALING", "StreamModeDetails": {"StreamMode": "ON_DEMAND"},
    "RecordDistributionStrategy": "USER_PARTITION_KEY", "WarmThroughputMiBps": 1,
    "MinimumThroughputBillingCommitment": {"Status": "ENABLED"},
}
DENY = {"Statement": {"Effect": "Deny", "Principal": "*", "Action": "*", "Resource": "*"}}


def provoke():
    """Calls with errors that do not occur in the scenarios."""
    kinesis = boto3_whole.kinesis
    arn = boto3_whole.create(NAME)
    consumer = kinesis.register_stream_consumer(StreamARN=arn, ConsumerName="c")["Consumer"]["ConsumerARN"]
    iterator = kinesis.get_shard_iterator(StreamName=NAME, ShardId="shardId-000000000000",
                                          ShardIteratorType="LATEST")["ShardIterator"]
    kinesis.update_account_settings(MinimumThroughputBillingCommitment={"Status": "ENABLED"})
    kinesis.describe_account_settings()
    VALID["Policy"] = json.dumps(DENY)

    def arguments(operation, stream, more):
        members = SHAPES[OPERATIONS[operation]["input"]["shape"]]["members"]
        required = SHAPES[OPERATIONS[operation]["input"]["shape"]].get("required", [])
        names = {"StreamARN": stream, "ResourceARN": stream, "ShardIterator": iterator,
                 "ConsumerARN": consumer.replace(NAME, stream.split("/")[-1])}
        given = {name: names.get(name, VALID.get(name)) for name in required}
        given |= {name: names[name] for name in ("StreamARN", "ConsumerARN") if name in members}
        if operation == "PutRecord":
            given["PartitionKey"] = "k"
        return {k: v for k, v in (given | more).items() if k in members}

    def attempt(operation, stream, **more):
        method = getattr(kinesis, xform_name(operation))
        try:
            method(**arguments(operation, stream, more))
        except kinesis.exceptions.ClientError:
            pass

    def attempt_concurrently(error, operation):
        """Sends changes at the same time until one of them conflicts with another."""
        deadline = time.monotonic() + 60
        with ThreadPoolExecutor(48) as pool:
            while error not in MODEL.seen_errors[operation] and time.monotonic() < deadline:
                for call in [pool.submit(attempt, operation, arn) for _ in range(48)]:
                    call.result()

    operations = sorted(set(OPERATIONS) - UNSUPPORTED_OPERATIONS - {"CreateStream", "UpdateAccountSettings"})
    for operation in operations:
        attempt(operation, MISSING_STREAM)
        attempt(operation, MISSING_STREAM, StreamName="other", ConsumerName="other")
        if operation != "DeregisterStreamConsumer":
            wrong = arn.replace("stream/", "queue/") if "Resource" in operation else arn
            attempt(operation, wrong, StreamName="x" * 200)
        attempt(operation, "arn:wrong")
    many = {f"k{n}": "" for n in range(60)}
    attempt("CreateStream", arn, StreamName="many", ShardCount=20_000)
    attempt("CreateStream", arn, StreamName="not a name")
    attempt("RegisterStreamConsumer", arn, Tags=many)
    attempt("TagResource", arn, Tags=many)
    attempt("UntagResource", arn, TagKeys=["a;b"])
    attempt("ListStreamConsumers", arn, NextToken="wrong")
    attempt("ListStreams", arn, NextToken="wrong")
    attempt("SubscribeToShard", arn, StartingPosition={"Type": "AT_SEQUENCE_NUMBER"})
    attempt("UpdateAccountSettings", arn, MinimumThroughputBillingCommitment={"Status": "PERHAPS"})
    attempt("UpdateShardCount", arn, TargetShardCount=20_000)
    attempt_concurrently("LimitExceededException", "UpdateAccountSettings")
    boto3_whole.create("gone")
    gone = kinesis.get_shard_iterator(StreamName="gone", ShardId="shardId-000000000000", ShardIteratorType="LATEST")
    kinesis.delete_stream(StreamName="gone")
    attempt("GetRecords", arn.replace(NAME, "gone"), ShardIterator=gone["ShardIterator"])
    for resource in (consumer, arn):
        kinesis.put_resource_policy(ResourceARN=resource, Policy=json.dumps(DENY))
    for operation in operations:
        # The owner can always change the policy.
        if not operation.endswith("ResourcePolicy"):
            attempt(operation, arn)


def missing_answers():
    """Members of replies and errors that neither occurred nor are in a list, and wrong entries of the lists."""
    for event in boto3_whole.events_seen:
        MODEL.seen_members["SubscribeToShard"].update(members_of({"EventStream": {"SubscribeToShardEvent": event}}))
    listed = SEEN_ELSEWHERE.keys() | NEVER_RETURNED.keys()
    answers = set()
    for operation in sorted(set(OPERATIONS) - UNSUPPORTED_OPERATIONS):
        seen = MODEL.seen(operation)
        for answer in MODEL.answers(operation):
            answers.add((operation, answer))
            if answer not in seen and (operation, answer) not in listed:
                yield f"{operation}: {answer} did not occur, only {sorted(MODEL.seen_errors[operation])}"
            if answer in seen and (operation, answer) in listed:
                yield f"{operation}: {answer} occurred: remove it from the lists"
    for operation, answer in sorted(listed - answers) + sorted(SEEN_ELSEWHERE.keys() & NEVER_RETURNED.keys()):
        yield f"{operation}: {answer} is not in the model, or is in both lists"


def missing_tests():
    """Tests in SEEN_ELSEWHERE that do not exist, or do not contain the operation and the member or error."""
    for (operation, answer), test in SEEN_ELSEWHERE.items():
        body = body_of(*test)
        for name in (operation, answer.split(".")[-1]):
            if body is None or name not in body and xform_name(name) not in body:
                yield f"{operation}: {answer} does not occur in {test}: {name} is missing"


def unknown_sources():
    for error, known in CREATED_IN.items():
        name = error.replace("KMS", "Kms")
        files = [file for folder in SOURCES for file in (CRATES / folder).rglob("*.rs")]
        found = {str(file.relative_to(CRATES)) for file in files if f"ErrorCode::{name}" in file.read_text()}
        if found != known:
            yield f"{error} is created in {sorted(found)}, but CREATED_IN has {sorted(known)}"


boto3_whole.main()
provoke()
problems = [*missing_operations(), *missing_inputs(), *missing_answers(), *missing_tests(), *unknown_sources()]
assert not problems, "\n".join([f"{len(problems)} gaps:", *problems])
print(f"coverage: {len(OPERATIONS)} operations of the model, {len(UNSUPPORTED_OPERATIONS)} of them not supported")
