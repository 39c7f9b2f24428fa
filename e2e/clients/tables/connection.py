"""Sends requests of DynamoDB as they are. An SDK would refuse many invalid ones by itself, and would retry."""

import http.client
import json
import os
import urllib.parse
from typing import Any

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

Json = dict[str, Any]


class Connection:
    def __init__(self, endpoint: str, signs: bool = True) -> None:
        """Without `signs`, all requests repeat one signature, which saves most of the time of this client."""
        self.endpoint, self.signs = endpoint, signs
        self.signature: dict[str, str] = {}
        self.http = http.client.HTTPConnection(urllib.parse.urlsplit(endpoint).netloc, timeout=60)
        credentials = Credentials(os.environ["AWS_ACCESS_KEY_ID"], os.environ["AWS_SECRET_ACCESS_KEY"])
        self.signer = SigV4Auth(credentials, "dynamodb", "us-east-1")

    def call(self, operation: str, members: Json) -> Json:
        """Returns the response. That of an error has its code under `Error`."""
        headers = {"content-type": "application/x-amz-json-1.0", "x-amz-target": f"DynamoDB_20120810.{operation}"}
        body = json.dumps(members).encode()
        if self.signs or not self.signature:
            request = AWSRequest("POST", self.endpoint, headers, body)
            self.signer.add_auth(request)
            self.signature = dict(request.headers)
        try:
            self.http.request("POST", "/", body, self.signature | headers)
            reply = json.loads(self.http.getresponse().read() or "{}")
        except OSError, http.client.HTTPException:
            self.http.close()
            return {"Error": "NoResponse"}
        if "__type" in reply:
            reply["Error"] = reply.pop("__type").rpartition("#")[2]
        return reply


def key_schema(*names: str) -> list[Json]:
    return [{"AttributeName": name, "KeyType": role} for name, role in zip(names, ("HASH", "RANGE"), strict=False)]


def attribute_definitions(types: dict[str, str]) -> list[Json]:
    return [{"AttributeName": name, "AttributeType": letter} for name, letter in types.items()]


def definition(table: str, **keys: str) -> Json:
    """The members of CreateTable for keys with these types."""
    members = {"KeySchema": key_schema(*keys), "AttributeDefinitions": attribute_definitions(keys)}
    return {"TableName": table, "BillingMode": "PAY_PER_REQUEST", **members}
