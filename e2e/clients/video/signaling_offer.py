"""Sends an offer with SendAlexaOfferToMaster, and prints the answer.

    signaling_offer.py ENDPOINT CHANNEL
"""

import sys

from e2e.clients.video.video_client import client

endpoint, name = sys.argv[1:]
arn = client("kinesisvideo", endpoint).describe_signaling_channel(ChannelName=name)["ChannelInfo"]["ChannelARN"]
signaling = client("kinesis-video-signaling", endpoint)
print(signaling.send_alexa_offer_to_master(ChannelARN=arn, SenderClientId="speaker", MessagePayload="b2ZmZXI=")["Answer"], end="")
