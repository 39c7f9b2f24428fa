"""Players stop reading. Others must get their video, and the stalled ones theirs when they go on.

video_stalled.py ENDPOINT
"""

import http.client
import socket
import sys
import time
from dataclasses import replace
from urllib.parse import urljoin, urlsplit

from e2e.clients.video.video_client import client, get, put_media
from e2e.clients.video.video_playback import Recording
from e2e.clients.video.video_samples import Media, encode, h264, pictures

# Their fragments would need more than the budget of 256 MiB.
STALLED = 20
FILLER = b"\x0c" + b"\xff" * 2_000_000 + b"\x80"


def first_segment(endpoint: str, name: str, media: Media) -> str:
    client("kinesisvideo", endpoint).create_stream(StreamName=name, DataRetentionInHours=1)
    put_media(endpoint, name, [media.body()], time.time())
    url = Recording(endpoint, name).hls()
    for _ in range(2):
        url = urljoin(url, next(line for line in get(url, "").decode().splitlines() if not line.startswith("#")))
    return url


def stalled_player(url: str) -> http.client.HTTPConnection:
    parts = urlsplit(url)
    connection = http.client.HTTPConnection(parts.netloc, timeout=60)
    connection.connect()
    connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 16)
    connection.request("GET", f"{parts.path}?{parts.query}")
    return connection


def main(endpoint: str) -> None:
    small = encode(pictures("160x90", 4, 1), h264(4))
    padded = [replace(frame, data=frame.data + len(FILLER).to_bytes(4) + FILLER) for frame in small.frames]
    large = first_segment(endpoint, "large", Media(small.tracks, padded))
    players = [stalled_player(large) for _ in range(STALLED)]
    # Each has its headers, although none reads its fragment.
    responses = [player.getresponse() for player in players]
    assert get(first_segment(endpoint, "small", small), "")
    whole = get(large, "")
    assert len(whole) > 4 * len(FILLER)
    assert responses[0].read() == whole


main(sys.argv[1])
