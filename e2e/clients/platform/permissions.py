"""Checks the table of permission_table.py. All access keys have the secret of permission_calls.py.

permissions.py standalone ENDPOINT        with the keys `owner` and, of another account, `partner`
permissions.py manifests PREFIX           prints an access key for each set of rights; their ids begin with PREFIX
permissions.py rbac ENDPOINT PREFIX       with these keys
"""

import hashlib
import json
import sys
import time
import urllib.error
import urllib.request

from e2e.clients.platform.permission_calls import REGION, SECRET, SESSION, Api
from e2e.clients.platform.permission_table import (
    ANALYTICS,
    ARCHIVE,
    FACES,
    FIREHOSE,
    METRICS,
    PROCESSOR,
    READ_ALL,
    READ_CLICKS,
    ROUTES,
    SQL_APPLICATION,
    STREAMS,
    TABLE,
    TABLES,
    VIDEO,
    WRITE_SINK,
    Case,
)
from e2e.clients.video.video_client import wait

DENIED = "AccessDeniedException"
RIGHTS = sorted({right for case in TABLE for right in case.rights})
NAMES = sorted({right.split()[2] for right in RIGHTS if len(right.split()) == 3})
PAGES = """getHLSMasterPlaylist.m3u8 getHLSMediaPlaylist.m3u8 getDASHManifest.mpd getMP4InitFragment.mp4
    getMP4MediaFragment.mp4 getTSFragment.ts"""
SQL_DIALECT = {"runtime": "SQL", "state": "Stopped", "sql": {"dialect": "Flink", "code": ""}}


def create_resources(api: Api, key: str) -> None:
    def call(service: str, operation: str, **members: object) -> dict:
        return api.call(Case(service, operation, (), members), key)

    kinesis = api.client(STREAMS, key)
    for name in ("clicks", "sink"):
        kinesis.create_stream(StreamName=name, ShardCount=1)
    for name in ("clicks", "sink"):
        kinesis.get_waiter("stream_exists").wait(StreamName=name, WaiterConfig={"Delay": 1, "MaxAttempts": 300})
        api.arns[name] = kinesis.describe_stream_summary(StreamName=name)["StreamDescriptionSummary"]["StreamARN"]
    account = api.arns["clicks"].split(":")[4]
    api.arns["function"] = f"arn:aws:lambda:{REGION}:{account}:function:any"
    api.arns["saved"] = f"arn:aws:kinesisanalytics:{REGION}:{account}:snapshot/saved"
    wait("a shard", lambda: not api.answer(Case(STREAMS, "GetShardIterator", ()), key))
    api.arns["iterator"] = call(STREAMS, "GetShardIterator")["ShardIterator"]
    api.arns["reader"] = call(STREAMS, "RegisterStreamConsumer", ConsumerName="reader")["Consumer"]["ConsumerARN"]
    api.arns["gate"] = call(VIDEO, "CreateStream", DataRetentionInHours=1)["StreamARN"]
    api.arns["door"] = call(VIDEO, "CreateSignalingChannel")["ChannelARN"]
    # Nothing listens there, and no record is sent before the test ends.
    endpoint = {
        "EndpointConfiguration": {"Url": "https://127.0.0.1:9"},
        "BufferingHints": {"IntervalInSeconds": 900, "SizeInMBs": 1},
    }
    destination = {"HttpEndpointDestinationConfiguration": endpoint}
    api.arns["direct"] = call(FIREHOSE, "CreateDeliveryStream", **destination)["DeliveryStreamARN"]
    fed = {"DeliveryStreamName": "fed", "DeliveryStreamType": "KinesisStreamAsSource", **destination}
    call(FIREHOSE, "CreateDeliveryStream", KinesisStreamSourceConfiguration={"KinesisStreamARN": "<clicks>"}, **fed)
    created = call(ANALYTICS, "CreateApplication", **SQL_APPLICATION[ANALYTICS])
    api.arns["sql"] = created["ApplicationDetail"]["ApplicationARN"]


def create_face_search(api: Api, key: str) -> None:
    """leat-edit is not enough for this."""
    api.arns["staff"] = api.call(Case(FACES, "CreateCollection", ()), key)["CollectionArn"]
    api.call(Case(FACES, "CreateStreamProcessor", (), PROCESSOR), key)


def check_table_is_complete(api: Api, key: str) -> None:
    """Leat must not know an operation of botocore that the table lacks."""
    for service in {case.service for case in TABLE} - {ROUTES, TABLES, METRICS, FACES}:
        listed = {case.operation for case in TABLE if case.service == service}
        for operation in set(SESSION.get_service_model(service).operation_names) - listed:
            assert "Channel" in operation or "Queue" in operation, f"the table lacks {service} {operation}"
            answer = api.answer(Case(service, operation, ()), key)
            assert answer.startswith("UnknownOperationException"), (operation, answer)
    # Leat has only a part of these services, and its refusal lists that part.
    for service, other in ((TABLES, "DescribeLimits"), (METRICS, "ListMetrics"), (FACES, "DescribeProjects")):
        served = api.answer(Case(service, other, ()), key).rpartition(": ")[2].rstrip(".").split(", ")
        assert set(served) == {case.operation for case in TABLE if case.service == service}, served


def check_urls_need_a_token(api: Api, dashboards: bool) -> None:
    paths = [f"{kind}/v1/{page}?SessionToken=" for kind in ("hls", "dash") for page in PAGES.split()]
    for path in paths + ["flink/"] * dashboards:
        for token in ("", "e30" + "A" * 43):
            try:
                status = urllib.request.urlopen(f"{api.endpoint}/{path}{token}", timeout=60).status
            except urllib.error.HTTPError as error:
                status = error.code
            assert status == 403, (path, token, status)


def refusal_faults(api: Api, calls: list[tuple[Case, str]], code: str, why: str = "") -> list[str]:
    answers = ((case, api.answer(case, key)) for case, key in calls)
    return [f"{case} {why}: {answer or 'allowed'}" for case, answer in answers if not answer.startswith(code)]


def policy_faults(api: Api, key: str, table: list[Case]) -> list[str]:
    """A Deny in the policy of a stream also closes the ways to its records through other services."""
    faults, kinesis = [], api.client(STREAMS, key)
    for stream, rights in (("clicks", {READ_CLICKS, READ_ALL}), ("sink", {WRITE_SINK, "create streams/records"})):
        arn = api.arns[stream]
        deny = {"Effect": "Deny", "Principal": "*", "Action": "kinesis:*", "Resource": arn}
        kinesis.put_resource_policy(ResourceARN=arn, Policy=json.dumps({"Version": "2012-10-17", "Statement": [deny]}))
        # Each gateway learns of the policy by itself.
        time.sleep(1)
        calls = [(case, key) for case in table if case.service != STREAMS and rights & set(case.rights)]
        faults += refusal_faults(api, calls, DENIED, f"against the policy of {stream}")
        kinesis.delete_resource_policy(ResourceARN=arn)
    time.sleep(1)
    return faults


def standalone(api: Api) -> list[str]:
    create_resources(api, "owner")
    create_face_search(api, "owner")
    check_table_is_complete(api, "owner")
    check_urls_need_a_token(api, dashboards=False)
    # A single process has no Apache Flink, and so none of its snapshots.
    table = [case for case in TABLE if not any("analyticssnapshots" in right for right in case.rights)]
    in_engine = [case for case in table if case.members.get("ApplicationName") not in ("flink", "dialect")]
    return [
        *refusal_faults(api, [(case, "nobody") for case in TABLE], "UnrecognizedClientException"),
        *refusal_faults(api, [(case, "partner") for case in table], DENIED),
        *policy_faults(api, "owner", in_engine),
    ]


def rule(right: str, names: list[str]) -> dict[str, list[str]]:
    verb, resource = right.split()[:2]
    return {"apiGroups": ["leat.dev"], "verbs": [verb], "resources": [resource], "resourceNames": names}


def only(rights: tuple[str, ...]) -> list[dict[str, list[str]]]:
    return [rule(right, right.split()[2:]) for right in rights]


def all_but(missing: str) -> list[dict[str, list[str]]]:
    """All other verbs and resources, and this verb and resource with all other names."""
    others = {" ".join(right.split()[:2]) for right in RIGHTS} - {" ".join(missing.split()[:2])}
    other_names = [name for name in NAMES if name not in missing.split()[2:]]
    return [*only(tuple(sorted(others))), rule(missing, other_names)]


def key_of(prefix: str, rules: list[dict[str, list[str]]]) -> str:
    return f"{prefix}-{hashlib.sha256(json.dumps(rules).encode()).hexdigest()[:12]}"


EVERYTHING = [rule("* *", [])]
ROLES = [*(only(case.rights) for case in TABLE), *map(all_but, RIGHTS), EVERYTHING]


def manifests(prefix: str) -> list[dict[str, object]]:
    group = "rbac.authorization.k8s.io"
    items: list[dict[str, object]] = []
    for key, rules in {key_of(prefix, rules): rules for rules in ROLES}.items():
        rbac = {"apiVersion": f"{group}/v1", "metadata": {"name": key}}
        binding = {"roleRef": {"apiGroup": group, "kind": "Role", "name": key}}
        marks = {"labels": {"leat.dev/access-key": "true"}, "annotations": {"leat.dev/service-account": key}}
        entries = {"aws_access_key_id": key, "aws_secret_access_key": SECRET}
        items += [
            {**rbac, "kind": "Role", "rules": rules},
            {**rbac, "kind": "RoleBinding", **binding, "subjects": [{"kind": "ServiceAccount", "name": key}]},
            {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": key, **marks}, "stringData": entries},
        ]
    application = {"apiVersion": "leat.dev/v1alpha1", "kind": "AnalyticsApp"}
    on_flink = {"runtime": "Flink", "state": "Stopped", "flink": {"sql": "SELECT 1", "streams": []}}
    return items + [
        {**application, "metadata": {"name": "dialect"}, "spec": SQL_DIALECT},
        {**application, "metadata": {"name": "flink"}, "spec": on_flink},
    ]


def rbac(api: Api, prefix: str) -> list[str]:
    owner = key_of(prefix, EVERYTHING)
    wait("the last access key", lambda: not api.answer(Case(STREAMS, "ListStreams", ()), owner))
    create_resources(api, owner)
    create_face_search(api, owner)
    check_urls_need_a_token(api, dashboards=True)
    faults = policy_faults(api, owner, TABLE)
    for right in RIGHTS:
        calls = [(case, key_of(prefix, all_but(right))) for case in TABLE if right in case.rights]
        faults += refusal_faults(api, calls, DENIED, f"without {right!r}")
    # These streams have the records of a delivery stream and the media of a video stream.
    for name in ("direct-delivery", "gate-video"):
        read = Case(STREAMS, "GetShardIterator", (), {"StreamARN": api.arns["sink"].replace("/sink", f"/{name}")})
        faults += refusal_faults(api, [(read, owner)], "ResourceNotFoundException")
    assert not api.answer(Case(ARCHIVE, "ListFragments", ()), owner)
    for case in sorted(TABLE, key=lambda case: case.operation.startswith(("Delete", "Deregister"))):
        answer = api.answer(case, key_of(prefix, only(case.rights)))
        if answer.startswith((DENIED, "UnrecognizedClientException")):
            faults.append(f"{case} with its rights: {answer}")
    return faults


def main(command: str, *arguments: str) -> None:
    if command == "manifests":
        print(json.dumps({"apiVersion": "v1", "kind": "List", "items": manifests(*arguments)}))
        return
    api = Api(arguments[0])
    faults = standalone(api) if command == "standalone" else rbac(api, arguments[1])
    assert not faults, "\n".join(faults)


if __name__ == "__main__":
    main(*sys.argv[1:])
