"""Makes a valid request of any operation or route with any access key, and tells how Leat answers."""

import functools
import http.client
import json
import socket
import time
import urllib.parse
from dataclasses import dataclass, field
from typing import Any

import botocore.session
from botocore import xform_name
from botocore.auth import SigV4Auth, SigV4QueryAuth
from botocore.awsrequest import AWSRequest
from botocore.client import BaseClient
from botocore.config import Config
from botocore.credentials import Credentials
from botocore.exceptions import ClientError
from botocore.model import Shape

from e2e.clients.platform.permission_table import ANALYTICS, FIREHOSE, ROUTES, SQL_V1, STREAMS, Case

REGION = "us-east-1"
SECRET = "secret"
SESSION = botocore.session.get_session()
ROLE = "arn:aws:iam::000000000000:role/any"
SHARD = "shardId-000000000000"
# Members that Leat requires, but botocore does not.
ALSO_REQUIRED = {"PartitionKey", "CurrentApplicationVersionId", "S3ReferenceDataSource", "BucketARN", "FileKey"}
HARMLESS = {"Effect": "Deny", "Principal": {"AWS": "999999999999"}, "Action": "kinesis:PutRecord", "Resource": "*"}
# The values of required members for which any text or the smallest number is not valid.
VALUES: dict[str, object] = {
    **dict.fromkeys(["RoleARN", "ReferenceRoleARN", "ServiceExecutionRole", "ExportRoleArn", "ImportRoleArn"], ROLE),
    **dict.fromkeys(["FaceId", "FaceIds"], "00000000-0000-4000-8000-000000000000"),
    **dict.fromkeys(["ShardId", "ShardToSplit", "ShardToMerge", "AdjacentShardToMerge"], SHARD),
    **dict.fromkeys(["ChannelARN", "channelArn"], "<door>"),
    **dict.fromkeys(["NewStartingHashKey", "CurrentDeliveryStreamVersionId", "Fragments"], "1"),
    "ApplicationMaintenanceWindowStartTimeUpdate": "01:00",
    "ApplicationName": "sql",
    "BucketARN": "arn:aws:s3:::lake",
    "ChannelName": "door",
    "CollectionId": "staff",
    "ConsumerARN": "<reader>",
    "DeliveryStreamName": "direct",
    "DestinationId": "destinationId-000000000001",
    "DestinationRegion": REGION,
    "EncryptionType": "KMS",
    "HubDeviceArn": "arn:aws:iot:us-east-1:000000000000:thing/hub",
    "KeyId": "alias/aws/kinesis",
    "LogStreamARN": "arn:aws:logs:us-east-1:000000000000:log-group:a:log-stream:b",
    "MediaUriSecretArn": "arn:aws:secretsmanager:us-east-1:000000000000:secret:camera",
    "MessagePayload": "b2ZmZXI=",
    "Policy": json.dumps({"Version": "2012-10-17", "Statement": [HARMLESS]}),
    "RecordFormatType": "CSV",
    "RetentionPeriodHours": 24,
    "RoleArn": ROLE,
    "RuntimeEnvironment": "SQL-1_0",
    "SamplingInterval": 1000,
    "ShardIterator": "<iterator>",
    "ShardIteratorType": "LATEST",
    "SnapshotName": "saved",
    "SqlType": "INTEGER",
    "StartSelectorType": "NOW",
    "TableName": "leases",
    "Type": "LATEST",
    "Uri": "s3://lake/images",
}


@dataclass
class Api:
    endpoint: str
    # What "<name>" stands for in requests.
    arns: dict[str, str] = field(default_factory=dict)

    def client(self, service: str, key: str) -> BaseClient:
        return client(self.endpoint, service, key)

    def call(self, case: Case, key: str) -> dict[str, Any]:
        api = self.client(case.service, key)
        shape = api.meta.service_model.operation_model(case.operation).input_shape
        main = {STREAMS: "clicks", SQL_V1: "sql", ANALYTICS: "sql", FIREHOSE: "direct"}.get(case.service, "gate")
        named = {"ResourceARN": f"<{main}>", "StreamARN": f"<{main}>", "StreamName": main, "ChannelARN": "<door>"}
        first = next((name for name in ("StreamARN", "ChannelARN") if name in shape.members), None)
        given = {name: value for name, value in named.items() if name in shape.required_members or name == first}
        return getattr(api, xform_name(case.operation))(**self.complete(shape, "", given | case.members))

    def answer(self, case: Case, key: str) -> str:
        """The error with its message, or nothing."""
        if case.service == ROUTES:
            return self.route(case.operation, key)
        try:
            reply = self.call(case, key)
        except ClientError as error:
            return f"{error.response['Error']['Code']}: {error.response['Error'].get('Message')}"
        for member in ("Payload", "EventStream"):
            if member in reply:
                reply[member].close()
        return ""

    def complete(self, shape: Shape, name: str, given: object) -> object:
        """Adds the required members to a value, at any depth."""
        if shape.type_name == "structure":
            members = given if isinstance(given, dict) else {}
            names = {*shape.required_members, *members, *(ALSO_REQUIRED & set(shape.members))}
            return {name: self.complete(shape.members[name], name, members.get(name)) for name in names}
        if shape.type_name == "list":
            items = given if isinstance(given, list) else [None]
            return [self.complete(shape.member, name, item) for item in items]
        value = VALUES.get(name, any_value(shape)) if given is None else given
        value = "<function>" if name == "ResourceARN" and given is None else value
        return self.arns[value[1:-1]] if isinstance(value, str) and value.startswith("<") else value

    def route(self, operation: str, key: str) -> str:
        with self.open(operation, key) as connection:
            response = http.client.HTTPResponse(connection)
            response.begin()
            if response.status < 300:
                return ""
            return f"{response.headers['x-amzn-errortype']}: {response.read().decode()}"

    def open(self, operation: str, key: str) -> socket.socket:
        """Sends the head of a PutMedia request, or of a WebSocket handshake."""
        credentials, address = Credentials(key, SECRET), urllib.parse.urlsplit(self.endpoint)
        if operation == "PutMedia":
            headers = {"x-amzn-stream-name": "gate", "x-amzn-fragment-timecode-type": "RELATIVE"}
            request = AWSRequest("POST", f"{self.endpoint}/putMedia", headers)
            SigV4Auth(credentials, "kinesisvideo", REGION).add_auth(request)
            more = {"transfer-encoding": "chunked"}
        else:
            client = "MASTER" if operation == "ConnectAsMaster" else key
            query = {"X-Amz-ChannelARN": self.arns["door"], "X-Amz-ClientId": client}
            request = AWSRequest("GET", f"{self.endpoint}/", params=query)
            SigV4QueryAuth(credentials, "kinesisvideo", REGION, expires=299).add_auth(request)
            more = {"connection": "upgrade", "upgrade": "websocket", "sec-websocket-version": "13"}
            more["sec-websocket-key"] = "A" * 22 + "=="
        lines = [f"{name}: {value}" for name, value in {"host": address.netloc, **request.headers, **more}.items()]
        head = [f"{request.method} {request.url.removeprefix(self.endpoint)} HTTP/1.1", *lines, "", ""]
        connection = socket.create_connection((address.hostname, address.port), timeout=60)
        connection.sendall("\r\n".join(head).encode())
        return connection


@functools.lru_cache(maxsize=64)
def client(endpoint: str, service: str, key: str) -> BaseClient:
    config = Config(retries={"max_attempts": 0}, read_timeout=120)
    return SESSION.create_client(
        service, REGION, endpoint_url=endpoint, aws_access_key_id=key, aws_secret_access_key=SECRET, config=config
    )


def any_value(shape: Shape) -> object:
    least = max(shape.metadata.get("min", 1), 1)
    if shape.type_name == "string":
        return shape.enum[0] if shape.enum else "a" * least
    return {"map": {"a": "b"}, "blob": b"a", "timestamp": int(time.time()), "boolean": False}.get(
        shape.type_name, least
    )
