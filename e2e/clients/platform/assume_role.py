"""AssumeRole at `leat standalone` with the keys `owner` and `partner`: assume_role.py ENDPOINT"""

import sys
from typing import Any

import boto3
from botocore.client import BaseClient
from botocore.config import Config

from e2e.clients.lib.refusals import refused

Key = dict[str, Any]


def role(account: str = "123456789012") -> dict[str, str]:
    return {"RoleArn": f"arn:aws:iam::{account}:role/administrator", "RoleSessionName": "test"}


def client(service: str, key: Key, endpoint: str | None = None) -> BaseClient:
    return boto3.client(
        service,
        endpoint_url=endpoint,
        region_name="us-east-1",
        aws_access_key_id=key["AccessKeyId"],
        aws_secret_access_key=key["SecretAccessKey"],
        aws_session_token=key.get("SessionToken"),
        config=Config(retries={"mode": "standard"}),
    )


def assume_again(key: Key, endpoint: str | None = None) -> Key:
    """Checks that the new key is of the same user, and lasts no longer."""
    sts = client("sts", key, endpoint)
    new = sts.assume_role(**role(), DurationSeconds=43200, ExternalId="any")["Credentials"]
    assert client("sts", new, endpoint).get_caller_identity()["Arn"] == sts.get_caller_identity()["Arn"]
    assert new["Expiration"] == key.get("Expiration", new["Expiration"])
    assert "Policy is not supported" in refused("ValidationError", sts.assume_role, **role(), Policy="{}")
    return new


def main(endpoint: str) -> None:
    owner, partner = ({"AccessKeyId": name, "SecretAccessKey": "secret"} for name in ("owner", "partner"))
    short = client("sts", owner, endpoint).assume_role(**role(), DurationSeconds=900)["Credentials"]
    client("kinesis", assume_again(short, endpoint), endpoint).list_streams()
    refused("AccessDeniedException", client("kinesis", assume_again(partner, endpoint), endpoint).list_streams)
    sts = client("sts", partner, endpoint)
    refused("AccessDenied", sts.assume_role, **role("000000000000"))
    refused("InvalidIdentityToken", sts.assume_role_with_web_identity, **role(), WebIdentityToken="any token")
    assert "32 KiB" in refused("RequestEntityTooLarge", sts.assume_role, **role(), Policy="x" * 40_000)
    wrong = client("sts", owner | {"SecretAccessKey": "wrong"}, endpoint)
    refused("InvalidSignatureException", wrong.assume_role, **role())


if __name__ == "__main__":
    main(*sys.argv[1:])
