"""The scenario of the SDK clients through the aws command line, with no settings except the endpoint.

The scenario does not subscribe to a shard, because the aws CLI cannot print event streams and removes the command
subscribe-to-shard (awscli/customizations/removals.py). The script fails when a newer CLI has the command.
"""

import base64
import json
import subprocess

NAME = "cli"
KEY = "alias/aws/kinesis"


def run(*arguments):
    return subprocess.run(["aws", "kinesis", *arguments, "--output", "json"], capture_output=True, text=True)


def aws(*arguments):
    done = run(*arguments)
    assert done.returncode == 0, f"{arguments}: {done.stderr}"
    return json.loads(done.stdout) if done.stdout.strip() else {}


def stream(*arguments):
    return aws(*arguments, "--stream-name", NAME)


def refused(code, *arguments):
    """Checks that the call fails with this AWS error."""
    done = run(*arguments)
    assert done.returncode != 0 and f"({code})" in done.stderr, f"{arguments}: {done}"


def equal(found, wanted):
    assert found == wanted, f"expected {wanted}, found {found}"


def summary():
    return stream("describe-stream-summary")["StreamDescriptionSummary"]


def put(data):
    return stream("put-record", "--partition-key", "k", "--data", data)


def read(shard):
    """The data and the encryption type of the records in a shard. Unencrypted records have no type."""
    at = stream("get-shard-iterator", "--shard-id", shard, "--shard-iterator-type", "TRIM_HORIZON")
    got = aws("get-records", "--shard-iterator", at["ShardIterator"])
    equal(got["MillisBehindLatest"], 0)
    return [(base64.b64decode(record["Data"]), record.get("EncryptionType")) for record in got["Records"]]


def create():
    stream("create-stream", "--shard-count", "1")
    stream("wait", "stream-exists")
    description = stream("describe-stream")["StreamDescription"]
    equal((description["StreamStatus"], description["EncryptionType"]), ("ACTIVE", "NONE"))
    equal(aws("list-streams")["StreamNames"], [NAME])
    return description["StreamARN"]


def put_and_read():
    one = put("hello")
    equal((one["ShardId"], one.get("EncryptionType")), ("shardId-000000000000", None))
    many = stream("put-records", "--records", "Data=a,PartitionKey=k", "Data=b,PartitionKey=k")
    equal(many["FailedRecordCount"], 0)
    numbers = [int(record["SequenceNumber"]) for record in (one, *many["Records"])]
    equal(sorted(set(numbers)), numbers)
    equal(read(one["ShardId"]), [(b"hello", None), (b"a", None), (b"b", None)])


def reshard():
    stream("split-shard", "--shard-to-split", "shardId-000000000000", "--new-starting-hash-key", str(2**127))
    stream("wait", "stream-exists")
    stream("merge-shards", "--shard-to-merge", "shardId-000000000001",
           "--adjacent-shard-to-merge", "shardId-000000000002")
    stream("wait", "stream-exists")
    scaled = stream("update-shard-count", "--target-shard-count", "2", "--scaling-type", "UNIFORM_SCALING")
    equal((scaled["CurrentShardCount"], scaled["TargetShardCount"]), (1, 2))
    stream("wait", "stream-exists")
    equal(summary()["OpenShardCount"], 2)
    parents = [shard.get("ParentShardId", "")[-1:] for shard in stream("list-shards")["Shards"]]
    equal(parents, ["", "0", "0", "1", "3", "3"])


def consume(arn):
    registered = aws("register-stream-consumer", "--stream-arn", arn, "--consumer-name", "reader")["Consumer"]
    this = ("--stream-arn", arn, "--consumer-name", "reader")
    described = aws("describe-stream-consumer", *this)["ConsumerDescription"]
    equal((described["ConsumerARN"], described["StreamARN"]), (registered["ConsumerARN"], arn))
    equal((described["ConsumerName"], described["ConsumerStatus"]), ("reader", "ACTIVE"))
    listed = aws("list-stream-consumers", "--stream-arn", arn)["Consumers"]
    equal([consumer["ConsumerARN"] for consumer in listed], [registered["ConsumerARN"]])
    equal(summary()["ConsumerCount"], 1)

    done = run("subscribe-to-shard", "--consumer-arn", registered["ConsumerARN"], "--shard-id", "shardId-000000000004",
               "--starting-position", "Type=LATEST")
    assert "Invalid choice" in done.stderr, f"this CLI has subscribe-to-shard: add it to the scenario: {done}"

    aws("deregister-stream-consumer", *this)
    refused("ResourceNotFoundException", "describe-stream-consumer", *this)
    equal(aws("list-stream-consumers", "--stream-arn", arn)["Consumers"], [])


def encrypt():
    encryption = ("--encryption-type", "KMS", "--key-id", KEY)
    before = put("before")
    stream("start-stream-encryption", *encryption)
    stream("wait", "stream-exists")
    equal((summary()["EncryptionType"], summary()["KeyId"]), ("KMS", KEY))
    during = put("during")
    equal((during["ShardId"], during["EncryptionType"]), (before["ShardId"], "KMS"))
    equal(read(before["ShardId"]), [(b"before", None), (b"during", "KMS")])

    stream("stop-stream-encryption", *encryption)
    stream("wait", "stream-exists")
    equal((summary()["EncryptionType"], summary().get("KeyId")), ("NONE", None))
    equal(put("after").get("EncryptionType"), None)
    # Encrypted records are still marked as encrypted after encryption has stopped.
    equal(read(before["ShardId"]), [(b"before", None), (b"during", "KMS"), (b"after", None)])


def settings(arn):
    stream("increase-stream-retention-period", "--retention-period-hours", "48")
    equal(summary()["RetentionPeriodHours"], 48)
    stream("decrease-stream-retention-period", "--retention-period-hours", "24")
    aws("update-max-record-size", "--stream-arn", arn, "--max-record-size-in-ki-b", "2048")
    equal((summary()["RetentionPeriodHours"], summary()["MaxRecordSizeInKiB"]), (24, 2048))
    stream("add-tags-to-stream", "--tags", "a=1,b=2")
    stream("remove-tags-from-stream", "--tag-keys", "a")
    equal(stream("list-tags-for-stream")["Tags"], [{"Key": "b", "Value": "2"}])


def delete():
    stream("delete-stream")
    stream("wait", "stream-not-exists")
    equal(aws("list-streams")["StreamNames"], [])
    refused("ResourceNotFoundException", "describe-stream-summary", "--stream-name", NAME)


arn = create()
put_and_read()
reshard()
consume(arn)
encrypt()
settings(arn)
delete()
print("aws cli: scenario passed")
