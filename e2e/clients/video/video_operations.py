"""Calls the operations for notifications, storage and edge agents, and checks that Leat knows all operations of botocore.

    video_operations.py ENDPOINT
"""

import json
import sys
import time
from typing import Any

from botocore.exceptions import ClientError

from e2e.clients.video.video_analysis import records, tags, with_tags
from e2e.clients.video.video_client import MATROSKA, client, ffmpeg, put_media, wait

SERVICES = ["kinesisvideo", "kinesis-video-media", "kinesis-video-archived-media", "kinesis-video-signaling", "kinesis-video-webrtc-storage"]


def refusal(call: Any, **request: Any) -> str:
    try:
        call(**request)
    except ClientError as error:
        return f"{error.response['Error']['Code']}: {error.response['Error']['Message']}"
    return ""


def check_all_are_known(endpoint: str) -> None:
    """Each operation gets a request without members, which only Leat checks."""
    count = 0
    for service in SERVICES:
        api = client(service, endpoint)
        api._serializer = api._serializer._serializer
        for method in api.meta.method_to_api_mapping:
            refused = refusal(getattr(api, method))
            assert refused.startswith("InvalidArgumentException") or (not refused and method.startswith("list_")), (method, refused)
            count += 1
    assert 41 <= count, count


def check_notifications(endpoint: str, video: Any) -> None:
    kinesis, gate = client("kinesis", endpoint), {"StreamName": "gate"}
    kinesis.create_stream(StreamName="bells", ShardCount=1)
    kinesis.get_waiter("stream_exists").wait(StreamName="bells", WaiterConfig={"Delay": 1})
    arn = kinesis.describe_stream_summary(StreamName="bells")["StreamDescriptionSummary"]["StreamARN"]
    for status, uri in [("DISABLED", "http://127.0.0.1:9/bell"), ("ENABLED", arn)]:
        wanted = {"Status": status, "DestinationConfig": {"Uri": uri}}
        video.update_notification_configuration(**gate, NotificationConfiguration=wanted)
        assert video.describe_notification_configuration(**gate)["NotificationConfiguration"] == wanted
    media = ffmpeg("-f", "lavfi", "-i", "testsrc=size=160x90:duration=1", "-c:v", "libx264", *MATROSKA)
    put_media(endpoint, "gate", [with_tags(media, tags({"AWS_KINESISVIDEO_NOTIFICATION": "", "door": "north"}))], time.time())
    arriving = records(kinesis, "bells")
    assert wait("a notification", lambda: next(arriving))["NotificationPayload"] == {"door": "north"}
    topic = {"Status": "ENABLED", "DestinationConfig": {"Uri": "arn:aws:sns:us-east-1:000000000000:bells"}}
    assert "Leat has no SNS" in refusal(video.update_notification_configuration, **gate, NotificationConfiguration=topic)
    video.update_notification_configuration(**gate)
    assert "NotificationConfiguration" not in video.describe_notification_configuration(**gate)


def check_missing_features(endpoint: str, video: Any) -> None:
    gate = {"StreamName": "gate"}
    assert "HOT" in json.dumps(video.describe_stream_storage_configuration(**gate)["StreamStorageConfiguration"])
    warm = {"CurrentVersion": video.describe_stream(**gate)["StreamInfo"]["Version"], "StreamStorageConfiguration": {"DefaultStorageTier": "WARM"}}
    assert "set spec.warmStorage" in refusal(video.update_stream_storage_configuration, **gate, **warm)
    tier = warm["StreamStorageConfiguration"]
    assert "set spec.warmStorage" in refusal(video.create_stream, StreamName="warm", StreamStorageConfiguration=tier)
    assert video.describe_mapped_resource_configuration(**gate)["MappedResourceConfigurationList"] == []
    assert refusal(video.describe_edge_configuration, **gate).startswith("StreamEdgeConfigurationNotFoundException")
    channel = video.create_signaling_channel(ChannelName="door")["ChannelARN"]
    video.update_media_storage_configuration(ChannelARN=channel, MediaStorageConfiguration={"Status": "DISABLED"})
    assert "PutMedia" in refusal(video.update_media_storage_configuration, ChannelARN=channel, MediaStorageConfiguration={"Status": "ENABLED"})
    assert "PutMedia" in refusal(client("kinesis-video-webrtc-storage", endpoint).join_storage_session, channelArn=channel)


def check_key_of_aws(video: Any) -> None:
    for number, key in enumerate(["alias/aws/kinesisvideo", "aws/kinesisvideo"]):
        video.create_stream(StreamName=f"secret-{number}", KmsKeyId=key)
        assert video.describe_stream(StreamName=f"secret-{number}")["StreamInfo"]["KmsKeyId"] == key
    assert "no master key" in refusal(video.create_stream, StreamName="other", KmsKeyId="alias/my-aws/kinesisvideo")


def main(endpoint: str) -> None:
    video = client("kinesisvideo", endpoint)
    video.create_stream(StreamName="gate", DataRetentionInHours=1)
    check_all_are_known(endpoint)
    check_notifications(endpoint, video)
    check_missing_features(endpoint, video)
    check_key_of_aws(video)


main(sys.argv[1])
