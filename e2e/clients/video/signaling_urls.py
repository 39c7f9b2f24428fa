"""Prints a signed URL of a signaling channel for each server, as JSON.

    signaling_urls.py ENDPOINT CHANNEL ROLE ADDRESS...

It creates the channel if it does not exist.
"""

import json
import sys

import boto3
from botocore.auth import SigV4QueryAuth
from botocore.awsrequest import AWSRequest

CLIENT = "phone"


def main(endpoint: str, name: str, role: str, addresses: list[str]) -> None:
    session = boto3.Session()
    video = session.client("kinesisvideo", endpoint_url=endpoint)
    try:
        arn = video.create_signaling_channel(ChannelName=name)["ChannelARN"]
    except video.exceptions.ResourceInUseException:
        arn = video.describe_signaling_channel(ChannelName=name)["ChannelInfo"]["ChannelARN"]
    wanted = {"Protocols": ["WSS"], "Role": role}
    found = video.get_signaling_channel_endpoint(ChannelARN=arn, SingleMasterChannelEndpointConfiguration=wanted)
    # AWS's library for Android fails with a path.
    assert found["ResourceEndpointList"][0]["ResourceEndpoint"].count("/") == 2, found
    parameters = {"X-Amz-ChannelARN": arn} | ({"X-Amz-ClientId": CLIENT} if role == "VIEWER" else {})
    signer = SigV4QueryAuth(session.get_credentials(), "kinesisvideo", session.region_name, expires=299)
    urls = []
    for address in addresses:
        request = AWSRequest(method="GET", url=f"http://{address}/", params=parameters)
        signer.add_auth(request)
        urls.append(request.url.replace("http:", "ws:", 1))
    print(json.dumps(urls))


main(sys.argv[1], sys.argv[2], sys.argv[3], sys.argv[4:])
