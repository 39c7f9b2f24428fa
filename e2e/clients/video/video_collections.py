"""Checks the operations of Rekognition that need no model.

video_collections.py ENDPOINT
"""

import sys
from collections.abc import Callable
from typing import Any

from botocore.client import BaseClient
from botocore.exceptions import ClientError

from e2e.clients.video.detector_site import encode_photo, wait
from e2e.clients.video.video_cases import Server

FACE_ID = "00000000-0000-4000-8000-000000000000"


def refused(error: str, call: Callable[..., object], **members: object) -> None:
    """`error` is the code, and after a colon a part of the message."""
    code, _, text = error.partition(": ")
    try:
        call(**members)
    except ClientError as refusal:
        assert refusal.response["Error"]["Code"] == code and text in str(refusal), refusal
    else:
        raise AssertionError(f"no {error}")


def processor_settings(server: Server, name: str, collection: str) -> dict[str, Any]:
    """Creates a video stream and a stream with the name of the stream processor."""
    kinesis = server.client("kinesis")
    kinesis.create_stream(StreamName=name, ShardCount=1)
    kinesis.get_waiter("stream_exists").wait(StreamName=name, WaiterConfig={"Delay": 1, "MaxAttempts": 300})
    output = kinesis.describe_stream_summary(StreamName=name)["StreamDescriptionSummary"]["StreamARN"]
    video = server.client("kinesisvideo").create_stream(StreamName=name, DataRetentionInHours=1)["StreamARN"]
    return {
        "Name": name,
        "Input": {"KinesisVideoStream": {"Arn": video}},
        "Output": {"KinesisDataStream": {"Arn": output}},
        "Settings": {"FaceSearch": {"CollectionId": collection, "FaceMatchThreshold": 85.5}},
        "DataSharingPreference": {"OptIn": False},
        "RoleArn": "arn:aws:iam::000000000000:role/any",
    }


def video_version(server: Server, name: str) -> str:
    return server.client("kinesisvideo").describe_stream(StreamName=name)["StreamInfo"]["Version"]


def check_tags(api: BaseClient, arn: str) -> None:
    api.tag_resource(ResourceArn=arn, Tags={"b": "2", "c": "3"})
    api.untag_resource(ResourceArn=arn, TagKeys=["b"])
    assert api.list_tags_for_resource(ResourceArn=arn)["Tags"] == {"a": "1", "c": "3"}


def check_collections(api: BaseClient) -> None:
    check_tags(api, api.create_collection(CollectionId="Staff_1", Tags={"a": "1"})["CollectionArn"])
    refused("ResourceAlreadyExistsException", api.create_collection, CollectionId="Staff_1")
    refused("ValidationException: collectionId", api.create_collection, CollectionId="../staff")
    api.create_collection(CollectionId="guests")
    pages = api.get_paginator("list_collections").paginate(PaginationConfig={"PageSize": 1})
    assert [page["CollectionIds"] for page in pages] == [["Staff_1"], ["guests"]]
    assert api.describe_collection(CollectionId="guests")["FaceCount"] == 0
    deleted = api.delete_faces(CollectionId="guests", FaceIds=[FACE_ID])
    assert deleted["UnsuccessfulFaceDeletions"] == [{"FaceId": FACE_ID, "Reasons": ["FACE_NOT_FOUND"]}]
    api.delete_collection(CollectionId="guests")
    refused("ResourceNotFoundException: Collection guests", api.list_faces, CollectionId="guests")
    refused("UnknownOperationException: IndexFaces", api.detect_text, Image={"Bytes": b"?"})


def check_photos(api: BaseClient) -> None:
    photo = encode_photo("-f", "lavfi", "-i", "testsrc")
    size = photo.index(b"\xff\xc0") + 5
    for error, image in [
        ("InvalidImageFormatException: neither JPEG nor PNG", {"Bytes": b"GIF89a"}),
        ("InvalidImageFormatException", {"Bytes": photo[:40]}),
        ("ImageTooLargeException: 8192 × 8192", {"Bytes": photo[:size] + b"\x20\0\x20\0" + photo[size + 4 :]}),
        ("ImageTooLargeException: bytes", {"Bytes": photo + bytes(5 << 20)}),
        ("InvalidParameterException: Image.Bytes", {"S3Object": {"Bucket": "photos", "Name": "a.jpg"}}),
        ("ResourceNotReadyException: run: leat pull", {"Bytes": photo}),
    ]:
        refused(error, api.index_faces, CollectionId="Staff_1", Image=image)


def check_processors(server: Server, api: BaseClient) -> None:
    settings = processor_settings(server, "Front_Door", "Staff_1")
    version = video_version(server, "Front_Door")
    create = api.create_stream_processor
    refused(
        "InvalidParameterException: ConnectedHome",
        create,
        **settings | {"Settings": {"ConnectedHome": {"Labels": ["PET"]}}},
    )
    refused(
        "ResourceNotFoundException: guests",
        create,
        **settings | {"Settings": {"FaceSearch": {"CollectionId": "guests"}}},
    )
    check_tags(api, create(**settings, Tags={"a": "1"})["StreamProcessorArn"])
    refused("ResourceInUseException", create, **settings)
    described = api.describe_stream_processor(Name="Front_Door")
    assert {name: described[name] for name in settings} == settings and described["Status"] == "STOPPED", described
    api.start_stream_processor(Name="Front_Door")
    why = wait("an error", lambda: api.describe_stream_processor(Name="Front_Door").get("StatusMessage"))
    assert "FaceCollection Staff_1: ONNX Runtime is not installed" in why, why
    assert api.list_stream_processors()["StreamProcessors"] == [{"Name": "Front_Door", "Status": "STARTING"}]
    api.stop_stream_processor(Name="Front_Door")
    assert api.describe_stream_processor(Name="Front_Door")["Status"] == "STOPPED"
    api.delete_stream_processor(Name="Front_Door")
    # Terraform deletes the video stream with the version that it has read before.
    assert video_version(server, "Front_Door") == version
    refused("ResourceNotFoundException: Stream processor Front_Door", api.start_stream_processor, Name="Front_Door")


def main(endpoint: str) -> None:
    server = Server(endpoint)
    api = server.client("rekognition")
    check_collections(api)
    check_photos(api)
    check_processors(server, api)


if __name__ == "__main__":
    main(sys.argv[1])
