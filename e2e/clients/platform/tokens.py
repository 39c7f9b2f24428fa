"""What tokens of Kubernetes, and the keys made from them, may do with the stream `clicks`.

tokens.py KUBECTL NAMESPACE TOKEN_OF_PERSON SIGNING_KEY_OF_CLUSTER
"""

import base64
import json
import subprocess
import sys
import threading
import time
from functools import partial

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

from e2e.clients.lib.refusals import refused
from e2e.clients.platform.assume_role import Key, assume_again, client, role
from e2e.clients.platform.revoked_connections import read_to_end
from e2e.clients.video.video_client import wait

KUBECTL, NAMESPACE, PERSON, SIGNING_KEY = sys.argv[1:]
STS = boto3.client("sts", config=Config(retries={"mode": "standard"}))
OWNER = boto3.client("kinesis")
STREAM = OWNER.describe_stream_summary(StreamName="clicks")["StreamDescriptionSummary"]["StreamARN"]
RECORD = {"StreamARN": STREAM, "PartitionKey": "k", "Data": b"x"}


def kubectl(arguments: str) -> str:
    return subprocess.check_output([KUBECTL, "-n", NAMESPACE, *arguments.split()], text=True).strip()


def new_token(name: str, cluster_role: str) -> str:
    kubectl(f"create serviceaccount {name}")
    kubectl(f"create rolebinding {name} --clusterrole={cluster_role} --serviceaccount={NAMESPACE}:{name}")
    return kubectl(f"create token {name} --audience=leat.dev --duration=20m")


def with_end(token: str, end: int) -> str:
    """The API server issues no token for less than ten minutes, but accepts one."""
    header, claims, _ = token.encode().split(b".")
    changed = json.dumps(json.loads(base64.urlsafe_b64decode(claims + b"==")) | {"exp": end})
    signed = header + b"." + base64.urlsafe_b64encode(changed.encode()).rstrip(b"=")
    signature = subprocess.check_output(["openssl", "dgst", "-sha256", "-sign", SIGNING_KEY], input=signed)
    return (signed + b"." + base64.urlsafe_b64encode(signature).rstrip(b"=")).decode()


def exchange(token: str, **more: str) -> Key:
    return STS.assume_role_with_web_identity(WebIdentityToken=token, **role() | more)["Credentials"]


def sign_in(token: str, namespace: str = NAMESPACE) -> Key:
    return exchange(token, ProviderId="kubernetes", **role(namespace))


def answers(key: Key) -> set[str]:
    """The error codes of all gateways for a put, or "stored"."""
    pods = "get pods -n leat-system -l app.kubernetes.io/component=gateway -o jsonpath={.items[*].status.podIP}"
    found, addresses = set(), kubectl(pods).split()
    assert len(addresses) > 1, addresses
    for address in addresses:
        try:
            client("kinesis", key, f"http://{address}:4567").put_record(**RECORD)
            found.add("stored")
        except ClientError as error:
            found.add(error.response["Error"]["Code"])
    return found


def subscribe(key: Key) -> threading.Thread:
    """The thread ends with the subscription."""
    consumer = OWNER.register_stream_consumer(StreamARN=STREAM, ConsumerName=key["AccessKeyId"])["Consumer"]
    # A gateway can learn of the consumer a little later.
    time.sleep(1)
    reply = client("kinesis", key).subscribe_to_shard(
        ConsumerARN=consumer["ConsumerARN"], ShardId="shardId-000000000000", StartingPosition={"Type": "LATEST"}
    )
    thread = threading.Thread(target=read_to_end, args=[partial(list, reply["EventStream"])], daemon=True)
    thread.start()
    return thread


def check_audiences_and_permissions() -> None:
    token = new_token("viewer", "leat-view")
    for key in (exchange(token + "\n"), assume_again(exchange(token)), sign_in(kubectl("create token viewer"))):
        assert client("kinesis", key).list_streams()["StreamNames"] == ["clicks"]
        assert answers(key) == {"AccessDeniedException"}
    for_vault = kubectl("create token viewer --audience=vault")
    for other in (for_vault, kubectl("create token viewer"), PERSON, token[:-8], "no token"):
        assert "audience leat.dev" in refused("InvalidIdentityToken", exchange, token=other)
    refused("InvalidIdentityToken", sign_in, token=for_vault)
    refused("AccessDenied", exchange, token=token, **role("default"))


def check_people() -> None:
    """Anyone can choose a namespace, so what a policy allows to its account is not for people."""
    accounts = [STREAM.split(":")[4], client("sts", sign_in(PERSON, "default")).get_caller_identity()["Account"]]
    statement = {"Effect": "Allow", "Principal": {"AWS": accounts}, "Action": "kinesis:PutRecord", "Resource": STREAM}
    OWNER.put_resource_policy(ResourceARN=STREAM, Policy=json.dumps({"Version": "2012-10-17", "Statement": statement}))
    member = exchange(kubectl("create token default -n default --audience=leat.dev"))
    wait("the policy", lambda: answers(member) == {"stored"})
    ann, visitor = sign_in(PERSON), sign_in(kubectl("create token viewer"), "default")
    for key in (ann, sign_in(PERSON, "default"), visitor):
        assert answers(key) == {"AccessDeniedException"}
    assert f"no RBAC role in namespace {NAMESPACE}" in refused(
        "AccessDeniedException", client("kinesis", ann).list_streams
    )
    OWNER.delete_resource_policy(ResourceARN=STREAM)
    kubectl("create rolebinding analysts --clusterrole=leat-edit --group=analysts")
    wait("the permission of the group", lambda: answers(ann) == {"stored"})
    assert "does not exist" in refused("AccessDenied", sign_in, token=PERSON, namespace="no-such-namespace")


def check_ends() -> None:
    tokens = {name: new_token(name, "leat-edit") for name in ("kept", "deleted", "replaced")}
    end = int(time.time()) + 40
    tokens["expired"] = with_end(tokens["kept"], end)
    keys = {name: exchange(token) for name, token in tokens.items()}
    assumed = {name: assume_again(key) for name, key in keys.items()}
    assert keys["expired"]["Expiration"].timestamp() == end
    assert all(answers(key) == {"stored"} for key in [*keys.values(), *assumed.values()])
    subscriptions = {name: subscribe(key) for name, key in keys.items()}
    kubectl("delete serviceaccount deleted replaced")
    kubectl("create serviceaccount replaced")
    # The manual promises a minute.
    time.sleep(61)
    assert [name for name, thread in subscriptions.items() if thread.is_alive()] == ["kept"]
    for name, of_token, of_key in [
        ("deleted", "InvalidIdentityToken", "UnrecognizedClientException"),
        ("replaced", "InvalidIdentityToken", "UnrecognizedClientException"),
        ("expired", "ExpiredTokenException", "ExpiredTokenException"),
    ]:
        refused(of_token, exchange, token=tokens[name])
        refused(of_key, client("sts", keys[name]).assume_role, **role())
        assert answers(keys[name]) == answers(assumed[name]) == {of_key}, name
    assert answers(keys["kept"]) == {"stored"}


check_audiences_and_permissions()
check_people()
check_ends()
