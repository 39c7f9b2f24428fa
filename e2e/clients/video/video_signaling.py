"""Uses signaling channels: the operations with boto3, and a call between two browser pages.

    video_signaling.py ENDPOINT

The access key is in the environment. The server has the certificate in AWS_CA_BUNDLE and a TURN server.
"""

import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import boto3
from botocore.exceptions import ClientError

REGION = "us-east-1"


def refused(call: Any, **request: Any) -> str:
    try:
        call(**request)
    except ClientError as error:
        return error.response["Error"]["Code"]
    raise AssertionError(f"{request} was accepted")


def manage(video: Any) -> str:
    """Creates, changes and finds channels. Returns the ARN of one."""
    settings = {"MessageTtlSeconds": 5}
    tags = [{"Key": "site", "Value": "north"}]
    arn = video.create_signaling_channel(ChannelName="door", SingleMasterConfiguration=settings, Tags=tags)["ChannelARN"]
    assert refused(video.create_signaling_channel, ChannelName="door") == "ResourceInUseException"
    assert refused(video.create_signaling_channel, ChannelName="x", ChannelType="FULL_MESH") == "InvalidArgumentException"
    described = video.describe_signaling_channel(ChannelName="door")["ChannelInfo"]
    assert (described["ChannelARN"], described["ChannelStatus"]) == (arn, "ACTIVE"), described
    assert described["SingleMasterConfiguration"] == settings, described
    update = {"ChannelARN": arn, "SingleMasterConfiguration": {"MessageTtlSeconds": 30}}
    assert refused(video.update_signaling_channel, CurrentVersion="v0", **update) == "VersionMismatchException"
    video.update_signaling_channel(CurrentVersion=described["Version"], **update)
    described = video.describe_signaling_channel(ChannelARN=arn)["ChannelInfo"]
    assert described["SingleMasterConfiguration"] == {"MessageTtlSeconds": 30}, described

    video.tag_resource(ResourceARN=arn, Tags=[{"Key": "floor", "Value": "1"}])
    video.untag_resource(ResourceARN=arn, TagKeyList=["site"])
    assert video.list_tags_for_resource(ResourceARN=arn)["Tags"] == {"floor": "1"}

    for name in ["gate-1", "gate-2"]:
        video.create_signaling_channel(ChannelName=name)
    condition = {"ComparisonOperator": "BEGINS_WITH", "ComparisonValue": "gate"}
    names, request = [], {"MaxResults": 1, "ChannelNameCondition": condition}
    while True:
        page = video.list_signaling_channels(**request)
        names += [channel["ChannelName"] for channel in page["ChannelInfoList"]]
        if "NextToken" not in page:
            break
        request["NextToken"] = page["NextToken"]
    assert names == ["gate-1", "gate-2"], names
    gate = video.describe_signaling_channel(ChannelName="gate-2")["ChannelInfo"]["ChannelARN"]
    video.delete_signaling_channel(ChannelARN=gate)
    assert refused(video.describe_signaling_channel, ChannelARN=gate) == "ResourceNotFoundException"
    storage = video.describe_media_storage_configuration(ChannelARN=arn)["MediaStorageConfiguration"]
    assert storage["Status"] == "DISABLED", storage
    return arn


def endpoints(video: Any, arn: str) -> dict[str, str]:
    """The addresses of WebSocket connections, by role."""
    found = {}
    for role in ["MASTER", "VIEWER"]:
        request = {"Protocols": ["WSS", "HTTPS"], "Role": role}
        answer = video.get_signaling_channel_endpoint(ChannelARN=arn, SingleMasterChannelEndpointConfiguration=request)
        by_protocol = {one["Protocol"]: one["ResourceEndpoint"] for one in answer["ResourceEndpointList"]}
        assert by_protocol["HTTPS"].startswith("https://"), by_protocol
        found[role] = by_protocol["WSS"]
    return found


def main() -> None:
    endpoint = sys.argv[1]
    video = boto3.client("kinesisvideo", endpoint_url=endpoint, region_name=REGION)
    arn = manage(video)
    signaling = boto3.client("kinesis-video-signaling", endpoint_url=endpoint, region_name=REGION)
    servers = signaling.get_ice_server_config(ChannelARN=arn, ClientId="phone", Service="TURN")["IceServerList"]
    assert [server["Ttl"] for server in servers] == [3600], servers
    turn = [{"urls": one["Uris"], "username": one["Username"], "credential": one["Password"]} for one in servers]
    for candidate, connection in [
        ("host", {}),
        ("relay", {"iceServers": turn, "iceTransportPolicy": "relay"}),
    ]:
        settings = {
            "channelARN": arn,
            "region": REGION,
            "endpoints": endpoints(video, arn),
            "accessKeyId": os.environ["AWS_ACCESS_KEY_ID"],
            "secretAccessKey": os.environ["AWS_SECRET_ACCESS_KEY"],
            "peerConnection": connection,
        }
        command = ["node", "webrtc.mjs", json.dumps(settings)]
        directory = Path(__file__).parents[1] / "sdk/js"
        done = subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=90)
        assert done.returncode == 0, f"{candidate}: {done.stdout}{done.stderr}"
        shown = json.loads(done.stdout)
        assert (shown["width"], shown["height"], shown["candidate"]) == (320, 180, candidate), shown
        print(shown)


if __name__ == "__main__":
    main()
