"""Enrols a face through a gateway, and lets a stream processor find it.

video_faces_on_kubernetes.py PHOTOS
"""

import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

import boto3
from botocore.client import BaseClient

from e2e.clients.video.detector_site import wait
from e2e.clients.video.video_analysis import records
from e2e.clients.video.video_collections import processor_settings, video_version
from e2e.clients.video.video_faces import NAME, footage


def main(photos: Path) -> None:
    endpoint = os.environ["AWS_ENDPOINT_URL_KINESIS"]

    class Gateway:
        @staticmethod
        def client(service: str) -> BaseClient:
            return boto3.client(service, endpoint_url=endpoint)

    api, image = Gateway.client("rekognition"), {"Bytes": (photos / "staff.jpg").read_bytes()}
    [record] = api.index_faces(CollectionId="staff", Image=image, ExternalImageId=NAME)["FaceRecords"]
    api.create_stream_processor(**processor_settings(Gateway, "door", "staff"))
    version = video_version(Gateway, "door")
    api.start_stream_processor(Name="door")
    wait("the start", lambda: api.describe_stream_processor(Name="door")["Status"] == "RUNNING")
    assert video_version(Gateway, "door") == version
    found = records(Gateway.client("kinesis"), "door")

    def next_matches() -> list[Any]:
        [face] = wait("a record", lambda: next(found))["FaceSearchResponse"]
        return [it["Face"] for it in face["MatchedFaces"]]

    with tempfile.NamedTemporaryFile() as media:
        Path(media.name).write_bytes(footage(photos / "staff-again.jpg"))
        upload = [sys.executable, str(Path(__file__).with_name("video_upload.py")), endpoint, "door", media.name]
        subprocess.run(upload, check=True)
        assert all(next_matches() == [record["Face"]] for _ in range(12))
        api.delete_faces(CollectionId="staff", FaceIds=[record["Face"]["FaceId"]])
        # Each new connection can reach another gateway.
        assert not any(Gateway.client("rekognition").list_faces(CollectionId="staff")["Faces"] for _ in range(5))
        time.sleep(2)
        subprocess.run(upload, check=True)
        assert next_matches() == []
    api.index_faces(CollectionId="staff", Image=image, ExternalImageId=NAME)


if __name__ == "__main__":
    main(Path(sys.argv[1]))
