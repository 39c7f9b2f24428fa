"""Works with the bucket "lake".

  bucket.py upload FILE KEY
  bucket.py folder KEY           creates a folder object, as the console of S3 does
  bucket.py count PREFIX         prints the number of objects
  bucket.py wait PREFIX TEXT     waits until a gzipped object has the text
"""

import gzip
import sys
import time
from collections.abc import Callable

import boto3

bucket = boto3.resource("s3").Bucket("lake")


def folder(key: str) -> None:
    bucket.put_object(Key=key, Body=b"")


def count(prefix: str) -> None:
    print(len(list(bucket.objects.filter(Prefix=prefix))))


def wait(prefix: str, text: str) -> None:
    deadline = time.monotonic() + 120
    while not any(text.encode() in gzip.decompress(it.get()["Body"].read()) for it in bucket.objects.filter(Prefix=prefix)):
        assert time.monotonic() < deadline, f"no object in {prefix} has {text}"
        time.sleep(1)


COMMANDS: dict[str, Callable[..., None]] = {"upload": bucket.upload_file, "folder": folder, "count": count, "wait": wait}
COMMANDS[sys.argv[1]](*sys.argv[2:])
