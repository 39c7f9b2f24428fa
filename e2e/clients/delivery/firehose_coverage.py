"""Compares the server with botocore's service model of Firehose, as coverage.py does for Data Streams: every operation,
every member of a request or a reply, and every error must either occur in this test, or be in one of the lists below,
with the name of another test or with the reason why it never occurs.

Descriptions of destinations are deeply nested, so an entry in a list also covers the members inside.
"""

import json

from e2e.clients.lib.model import ROOT, WRONG, ServiceModel, body_of, nested

MODEL = ServiceModel("firehose")

from e2e.clients.delivery import boto3_firehose  # noqa: E402  (creates its clients, so the model must record events before)

OPERATIONS = MODEL.operations

# Members of requests that the server refuses with any content.
UNSUPPORTED_INPUT = {
    "MSKSourceConfiguration": "a source is a Stream or direct puts",
    "DatabaseSourceConfiguration": "a source is a Stream or direct puts",
}
# The errors for DomainARN, because this server has no bindings.
REFUSED_INPUT = {
    "ElasticsearchDestinationConfiguration": "domain logs has no binding",
    "AmazonopensearchserviceDestinationConfiguration": "domain logs has no binding",
}

FIREHOSE_API = "dataplane/delivery/firehose-api/tests/it"
PARTIAL = (f"{FIREHOSE_API}/put.rs", "each_record_of_a_batch_has_its_own_result")
NOT_ACTIVE = (f"{FIREHOSE_API}/life.rs", "changes_require_an_active_delivery_stream")

# Members of replies and errors that occur in another test.
SEEN_ELSEWHERE = {
    ("PutRecordBatch", ".RequestResponses.ErrorCode"): PARTIAL,
    ("PutRecordBatch", ".RequestResponses.ErrorMessage"): PARTIAL,
} | {
    (operation, error): PARTIAL
    for operation in ("PutRecord", "PutRecordBatch")
    for error in ("InvalidKMSResourceException", "ServiceUnavailableException")
    # PutRecordBatch returns this error for each record.
    if (operation, error) != ("PutRecordBatch", "ServiceUnavailableException")
} | {
    (operation, "ResourceInUseException"): NOT_ACTIVE
    for operation in ("DeleteDeliveryStream", "StartDeliveryStreamEncryption", "StopDeliveryStreamEncryption",
                      "TagDeliveryStream", "UntagDeliveryStream", "UpdateDestination")
}

DESCRIBED = ".DeliveryStreamDescription"
DESTINATION = f"{DESCRIBED}.Destinations"

# Members of replies and errors that never occur, with the reason.
NEVER_RETURNED = {
    ("DescribeDeliveryStream", f"{DESCRIBED}.DeliveryStreamEncryptionConfiguration.FailureDescription"):
        "calls with a missing key fail",
    ("DescribeDeliveryStream", f"{DESCRIBED}.Source.MSKSourceDescription"): "see MSKSourceConfiguration above",
    ("DescribeDeliveryStream", f"{DESCRIBED}.Source.DatabaseSourceDescription"):
        "see DatabaseSourceConfiguration above",
    ("DescribeDeliveryStream", f"{DESTINATION}.ExtendedS3DestinationDescription.DataFormatConversionConfiguration"
                               ".OutputFormatConfiguration.Serializer.OrcSerDe.BloomFilterColumns"):
        "Bloom filters are refused",
    ("PutRecordBatch", "ServiceUnavailableException"): "the ErrorCode of each record has it",
    ("CreateDeliveryStream", "LimitExceededException"): "the number of delivery streams is not limited",
} | {
    ("DescribeDeliveryStream", f"{DESTINATION}.{kind}DestinationDescription.DomainARN"): "it needs a binding"
    for kind in ("Elasticsearch", "Amazonopensearchservice")
} | {
    ("DescribeDeliveryStream", f"{DESTINATION}.{kind}DestinationDescription.VpcConfigurationDescription.VpcId"):
        "there is no VPC: the reply repeats the settings from the call, which has no id"
    for kind in ("Elasticsearch", "Amazonopensearchservice", "AmazonOpenSearchServerless")
} | {
    (operation, "InvalidSourceException"):
        "every client may put records like CloudWatch Logs; other sources are an InvalidArgumentException, as on AWS"
    for operation in ("PutRecord", "PutRecordBatch")
} | {
    (operation, "LimitExceededException"): "the number of calls per day is not limited"
    for operation in ("StartDeliveryStreamEncryption", "StopDeliveryStreamEncryption")
} | {
    (operation, "LimitExceededException"): "AWS limits the rate of calls, Leat does not"
    for operation in ("ListTagsForDeliveryStream", "UntagDeliveryStream")
} | {
    (operation, "InvalidArgumentException"): "the members have constraints, but no further rules"
    for operation in ("ListTagsForDeliveryStream", "UntagDeliveryStream")
}

def call(operation, body):
    status, reply = boto3_firehose.send(operation, json.dumps(body).encode())
    return status, json.loads(reply) if reply else {}


def missing_operations():
    for operation in OPERATIONS:
        status, reply = call(operation, {"Junk": 1})
        if reply.get("__type") == "UnknownOperationException":
            yield f"{operation}: {reply}"


def missing_inputs():
    for operation in OPERATIONS:
        for path, kind in MODEL.inputs(operation, UNSUPPORTED_INPUT):
            status, reply = call(operation, nested(path, WRONG[kind]))
            if (status, reply.get("__type")) != (400, "SerializationException"):
                yield f"{operation}: {'.'.join(map(str, path))} of the request is unknown to the server: {reply}"


def ignored_inputs():
    """Members that are not supported, but are not refused with their name."""
    bucket = {"ExtendedS3DestinationConfiguration": boto3_firehose.BUCKET}
    arn = "arn:aws:es:us-east-1:000000000000:domain/logs"
    search = boto3_firehose.search(DomainARN=arn)
    bodies = {member: bucket | {member: {}} for member in UNSUPPORTED_INPUT}
    bodies |= {(kind, member): {kind: search} for kind, member in REFUSED_INPUT.items()}
    for member, body in bodies.items():
        status, reply = call("CreateDeliveryStream", {"DeliveryStreamName": "ignored"} | body)
        name = member if isinstance(member, str) else member[1]
        if reply.get("__type") != "InvalidArgumentException" or name not in reply["message"]:
            yield f"CreateDeliveryStream: {member} is not refused: {reply}"


def entry_for(operation, answer, entries):
    """The entry that covers a member of a reply or an error: its own, or that of a member around it."""
    steps = answer.split(".")
    for length in range(len(steps), 0, -1):
        found = (operation, ".".join(steps[:length]))
        if found in entries:
            return found
    return None


def missing_answers():
    """Members of replies and errors that neither occurred nor are in a list, and wrong entries of the lists."""
    entries = SEEN_ELSEWHERE.keys() | NEVER_RETURNED.keys()
    used = set()
    for operation in sorted(OPERATIONS):
        seen = MODEL.seen(operation)
        for answer in MODEL.answers(operation):
            entry = entry_for(operation, answer, entries)
            used.add(entry)
            if answer not in seen and entry is None:
                yield f"{operation}: {answer} did not occur, only {sorted(MODEL.seen_errors[operation])}"
            if answer in seen and entry is not None:
                yield f"{operation}: {answer} occurred: remove it from the lists"
    for operation, answer in sorted(entries - used) + sorted(SEEN_ELSEWHERE.keys() & NEVER_RETURNED.keys()):
        yield f"{operation}: {answer} is not in the model, or is in both lists"


def missing_tests():
    """Tests in SEEN_ELSEWHERE that do not exist, or do not contain the member or error. The name of the operation may
    be outside the test, in a list that the test uses."""
    for (operation, answer), test in SEEN_ELSEWHERE.items():
        body = body_of(*test)
        is_named = operation in (ROOT / test[0]).read_text()
        if body is None or answer.split(".")[-1] not in body or not is_named:
            yield f"{operation}: {answer} does not occur in {test}"


boto3_firehose.main()
problems = [*missing_operations(), *missing_inputs(), *ignored_inputs(), *missing_answers(), *missing_tests()]
assert not problems, "\n".join([f"{len(problems)} gaps:", *problems])
print(f"coverage: {len(OPERATIONS)} operations of Firehose's model")
