"""Goes through the members of all requests of Kinesis Data Analytics in botocore's models, in both versions.

Requests that create or change an SQL application are generated with all their members. Each must make one version, and
be described as it was given. Every other member must occur in another test, or among the differences in the manual.
"""

import itertools
import re
from collections.abc import Iterator
from typing import Any

import boto3
from botocore import xform_name

from e2e.clients.lib.model import ROOT, ServiceModel

Path = tuple[str, ...]

CHANGES = [
    "CreateApplication",
    "AddApplicationInput",
    "AddApplicationOutput",
    "AddApplicationReferenceDataSource",
    "AddApplicationCloudWatchLoggingOption",
    "AddApplicationInputProcessingConfiguration",
    "UpdateApplication",
]
DELETIONS = [
    "DeleteApplicationInputProcessingConfiguration",
    "DeleteApplicationOutput",
    "DeleteApplicationReferenceDataSource",
    "DeleteApplicationCloudWatchLoggingOption",
]
# Each round leaves out the alternatives to its members.
ROUNDS = [
    "KinesisFirehoseInput KinesisFirehoseOutput LambdaOutput CSVMappingParameter ConditionalToken",
    "KinesisStreamsInput KinesisStreamsOutput LambdaOutput JSONMappingParameter",
    "KinesisFirehoseInput KinesisStreamsOutput KinesisFirehoseOutput CSVMappingParameter ConditionalToken",
]
NOT_FOR_SQL = [
    "FlinkApplicationConfiguration",
    "EnvironmentPropertie",
    "EnvironmentProperty",
    "VpcConfiguration",
    "Tag",
    "S3ContentLocation",
    "ZipFileContent",
    "RunConfiguration",
    "ZeppelinApplicationConfiguration",
    "KeyId",
]
OTHER_TESTS = ["analytics/boto3_analytics.py", "analytics/boto3_flink.py", "analytics/boto3_snapshots.py"]
NUMBERS = itertools.count(1)


def stem(member: str) -> str:
    """What the names of a member in a configuration, an update and a description have in common."""
    return re.sub(r"(Update|Description)?s?$", "", member)


def leaves(value: object, path: Path = ()) -> Iterator[tuple[Path, Any]]:
    if isinstance(value, dict):
        for name, inner in value.items():
            yield from leaves(inner, (*path, stem(name)))
    elif isinstance(value, list):
        for inner in value:
            yield from leaves(inner, path)
    else:
        yield path, value


class Round:
    """Creates one application, and changes it with each operation."""

    def __init__(self, model: ServiceModel, service: str, left_out: str) -> None:
        self.model, self.client = model, boto3.client(service)
        self.left_out = [*left_out.split(), *NOT_FOR_SQL]
        self.name = f"members-{next(NUMBERS)}"
        self.sent: set[tuple[str, Path]] = set()

    def described(self) -> dict[str, Any]:
        return self.client.describe_application(ApplicationName=self.name)["ApplicationDetail"]

    def value(self, path: Path) -> object:
        """A valid value, and a new one where there is a choice."""
        name, n, is_csv = path[-1], next(NUMBERS), "JSONMappingParameter" in self.left_out
        if name.endswith("Id") and name != "KeyId" or name == "ConditionalToken":
            wanted = name.removeprefix("Current")
            return next(value for found, value in leaves(self.described()) if found[-1] == wanted)
        if name == "ResourceARN":
            kind = re.findall("Streams|Firehose|Lambda", path[-2])[0]
            pattern = {"Streams": "kinesis:@:stream/", "Firehose": "firehose:@:deliverystream/"}
            return "arn:aws:" + pattern.get(kind, "lambda:@:function:").replace("@", "eu-west-1:111122223333") + f"r{n}"
        if "Role" in name:
            return f"arn:aws:iam::111122223333:role/r{n}"
        return {
            "ApplicationName": self.name,
            "ApplicationMode": "STREAMING",
            "RuntimeEnvironment": "SQL-1_0",
            "CodeContentType": "PLAINTEXT",
            "TextContent": f"CREATE STREAM S{n} (N INT);",
            "ApplicationCode": f"CREATE STREAM S{n} (N INT);",
            "Count": 1 + n % 7,
            "RecordFormatType": "CSV" if is_csv else "JSON",
            "RecordEncoding": "UTF-8",
            "RecordRowPath": "$",
            "RecordRowDelimiter": "\r\n",
            "RecordColumnDelimiter": ";|"[n % 2],
            "Mapping": f"$.m{n}",
            "SqlType": f"VARCHAR({n})",
            "BucketARN": f"arn:aws:s3:::bucket-{n}",
            "LogStreamARN": f"arn:aws:logs:eu-west-1:111122223333:log-group:g:log-stream:s{n}",
            "SnapshotsEnabled": n % 2 == 0,
            "SnapshotMode": "ENHANCED_SNAPSHOTS",
            "RollbackEnabled": n % 2 == 0,
            "KeyType": "AWS_OWNED_KEY",
        }.get(name, f"text{n}")

    def build(self, shape_name: str, path: Path) -> object:
        shape = self.model.shapes[shape_name]
        if shape["type"] == "list":
            return [self.build(shape["member"]["shape"], path)]
        if shape["type"] != "structure":
            return self.value(path)
        members = ((name, it["shape"]) for name, it in shape["members"].items() if stem(name) not in self.left_out)
        return {name: self.build(inner, (*path, stem(name))) for name, inner in members}

    def call(self, operation: str) -> None:
        request = self.build(self.model.operations[operation]["input"]["shape"], ())
        before = {"ApplicationVersionId": 0} if operation == "CreateApplication" else self.described()
        getattr(self.client, xform_name(operation))(**request)
        after = self.described()
        assert after["ApplicationVersionId"] == before["ApplicationVersionId"] + 1, operation
        found = list(leaves(after))
        for path, value in leaves(request):
            self.sent.add((operation, path))
            # Version 1 has all updates in one member.
            end = path[1:] if len(path) > 1 and path[0] == "Application" else path
            is_described = any(it[-len(end) :] == end and described == value for it, described in found)
            is_removed = operation in DELETIONS and path[-1].endswith("Id") and path[-1] != "InputId"
            if path[-1] not in ("CurrentApplicationVersionId", "ConditionalToken"):
                assert is_described != is_removed, f"{operation}: {path} = {value!r} in {after}"

    def check_that_a_key_is_refused(self) -> None:
        key = {"KeyIdUpdate": "alias/orders", "KeyTypeUpdate": "CUSTOMER_MANAGED_KEY"}
        message = ""
        try:
            self.client.update_application(
                ApplicationName=self.name,
                CurrentApplicationVersionId=self.described()["ApplicationVersionId"],
                ApplicationConfigurationUpdate={"ApplicationEncryptionConfigurationUpdate": key},
            )
        except self.client.exceptions.InvalidArgumentException as error:
            message = str(error)
        assert "remove this parameter" in message, message

    def run(self) -> set[tuple[str, Path]]:
        for operation in CHANGES + DELETIONS:
            self.call(operation)
        functions = [
            path for path, _ in leaves(self.described()) if path[-2:] == ("InputLambdaProcessor", "ResourceARN")
        ]
        assert len(functions) == 1, "only the second input has kept its function"
        if self.client.meta.service_model.service_name == "kinesisanalyticsv2":
            self.check_that_a_key_is_refused()
        return self.sent


def untested(service: str) -> Iterator[str]:
    model = ServiceModel(service)
    sent = set().union(*(Round(model, service, left_out).run() for left_out in ROUNDS))
    tests = [(ROOT / "e2e/clients" / name).read_text() for name in OTHER_TESTS]
    pages = ((ROOT / "docs" / name).read_text() for name in ["analytics.md", "analytics/flink.md"])
    differences = "".join(page.split("\n## The AWS API\n")[1].split("\n## ")[0] for page in pages)
    for operation in model.operations:
        for steps, kind in model.inputs(operation):
            names = [step for step in steps if step not in (0, "key")]
            if kind in ("structure", "list", "map") or (operation, tuple(map(stem, names))) in sent:
                continue
            # Paginators send these themselves, and a request has a version or a token.
            word = {"Limit": "PageSize", "NextToken": "PageSize"}.get(names[-1], stem(names[-1]))
            word = "CurrentApplicationVersionId" if word == "ConditionalToken" else word
            is_tested = any(xform_name(operation) in text and word in text for text in tests)
            is_listed = any(f"`{name.removesuffix('Update')}`" in differences for name in names)
            if not is_tested and not is_listed:
                yield f"{service} {operation} {'.'.join(names)}"


def only_what_was_given_is_described() -> None:
    """Terraform would plan to remove the rest."""
    client, role = boto3.client("kinesisanalyticsv2"), "arn:aws:iam::000000000000:role/r"

    def configuration(name: str, **given: object) -> dict[str, Any] | None:
        request = {"ApplicationName": name, "RuntimeEnvironment": "SQL-1_0", "ServiceExecutionRole": role}
        detail = client.create_application(**request, ApplicationConfiguration=given)["ApplicationDetail"]
        return detail.get("ApplicationConfigurationDescription")

    assert configuration("empty") is None
    code = {"CodeContentType": "PLAINTEXT", "CodeContent": {"TextContent": "CREATE STREAM A (N INT);"}}
    assert list(configuration("code", ApplicationCodeConfiguration=code)) == ["ApplicationCodeConfigurationDescription"]
    schema = {"RecordFormat": {"RecordFormatType": "CSV"}, "RecordColumns": [{"Name": "N", "SqlType": "INT"}]}
    source = {"ResourceARN": "arn:aws:kinesis:us-east-1:000000000000:stream/a"}
    given = {"NamePrefix": "A", "KinesisStreamsInput": source, "InputSchema": schema | {"RecordEncoding": "UTF-8"}}
    location = {"BucketARN": "arn:aws:s3:::shop", "FileKey": "a"}
    table = {"TableName": "A", "S3ReferenceDataSource": location, "ReferenceSchema": schema}
    found = configuration("parts", SqlApplicationConfiguration={"Inputs": [given], "ReferenceDataSources": [table]})
    sql = found["SqlApplicationConfigurationDescription"]
    first = sql["InputDescriptions"][0]
    assert (first["InputId"], first["InputStartingPositionConfiguration"]) == ("1.1", {}), first
    assert "RecordEncoding" not in sql["ReferenceDataSourceDescriptions"][0]["ReferenceSchema"]


missing = [*untested("kinesisanalyticsv2"), *untested("kinesisanalytics")]
assert not missing, "neither tested nor in the manual:\n" + "\n".join(missing)
only_what_was_given_is_described()
