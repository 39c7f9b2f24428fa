"""Applies, changes and destroys resources with AWS's provider, which gets only AWS_ENDPOINT_URL and a key."""

import os
import pathlib
import shutil
import subprocess
import tempfile

import boto3

TOFU = pathlib.Path(__file__).parents[3] / "target/opentofu"
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("AWS_ENDPOINT_URL_")}
ENVIRONMENT["AWS_ENDPOINT_URL"] = os.environ["AWS_ENDPOINT_URL_KINESIS"]


def tofu(*arguments: str) -> None:
    subprocess.run([TOFU / "bin/tofu", *arguments, "-no-color", "-input=false"], env=ENVIRONMENT, check=True)


def names() -> list[str]:
    return [
        *boto3.client("kinesis").list_streams()["StreamNames"],
        *boto3.client("dynamodb").list_tables()["TableNames"],
        *boto3.client("firehose").list_delivery_streams()["DeliveryStreamNames"],
    ]


with tempfile.TemporaryDirectory() as directory:
    shutil.copy(pathlib.Path(__file__).with_name("resources.tf"), directory)
    os.chdir(directory)
    # The package has the provider under the host of Terraform's registry.
    (provider,) = TOFU.glob("plugins/*/hashicorp/aws")
    source = provider.relative_to(TOFU / "plugins")
    pathlib.Path("provider.tf").write_text(
        f'terraform {{\nrequired_providers {{\naws = {{ source = "{source}" }}\n}}\n}}'
    )
    tofu("init", f"-plugin-dir={TOFU}/plugins")
    for size in (1, 2):
        tofu("apply", "-auto-approve", f"-var=size={size}")
        tofu("plan", "-detailed-exitcode", f"-var=size={size}")
    assert [name.split("-")[0] for name in names()] == ["orders", "OrderCounter", "checkpoints", "archive", "ship"]
    tofu("destroy", "-auto-approve", "-var=size=2")
    assert names() == []
