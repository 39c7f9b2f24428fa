"""A real S3 server, SeaweedFS, with the bucket `lake`. It accepts the access key in the environment."""

import contextlib
import json
import os
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

import boto3  # type: ignore[import-untyped]
from botocore.exceptions import BotoCoreError, ClientError  # type: ignore[import-untyped]

from .harness import ROOT, free_ports, run

BUCKET = "lake"
PORTS = [f"{part}.port{kind}" for part in ("s3", "master", "volume", "filer") for kind in ("", ".grpc")]


class S3(NamedTuple):
    endpoint: str
    client: Any
    process: int


@contextlib.contextmanager
def serving_s3(directory: Path) -> Iterator[S3]:
    ports = dict(zip(PORTS, free_ports(len(PORTS)), strict=True))
    key = {"accessKey": os.environ["AWS_ACCESS_KEY_ID"], "secretKey": os.environ["AWS_SECRET_ACCESS_KEY"]}
    identity = {"name": "admin", "actions": ["Admin", "Read", "Write", "List", "Tagging"], "credentials": [key]}
    directory.mkdir(parents=True)
    config = directory.with_suffix(".json")
    config.write_text(json.dumps({"identities": [identity]}))
    run(ROOT / "e2e/download.sh", "seaweedfs")
    command = [str(ROOT / "target/seaweedfs/bin/weed"), "server", f"-dir={directory}", "-s3", f"-s3.config={config}"]
    command += [
        "-ip=127.0.0.1",
        "-ip.bind=127.0.0.1",
        "-volume.max=20",
        "-master.telemetry=false",
        "-s3.port.iceberg=0",
    ]
    command += [f"-{name}={port}" for name, port in ports.items()]
    process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        endpoint = f"http://127.0.0.1:{ports['s3.port']}"
        s3 = S3(endpoint, boto3.client("s3", endpoint_url=endpoint, region_name="us-east-1"), process.pid)
        create_bucket(s3)
        yield s3
    finally:
        process.kill()
        process.wait()


def create_bucket(s3: S3) -> None:
    """Returns once the server accepts objects."""
    for _ in range(240):
        with contextlib.suppress(BotoCoreError, ClientError):
            s3.client.create_bucket(Bucket=BUCKET)
        with contextlib.suppress(BotoCoreError, ClientError):
            s3.client.put_object(Bucket=BUCKET, Key="ready", Body=b"")
            return
        time.sleep(0.5)
    raise SystemExit("SeaweedFS does not start")
