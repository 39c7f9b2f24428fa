"""Serves a camera with Opus to the video stream `door` of a cluster, and changes the stream as Terraform does.

video_camera_on_kubernetes.py ENDPOINT HOST PORT
"""

import sys
import threading

from e2e.clients.video.faulty_camera import Camera, Server
from e2e.clients.video.video_client import client, wait
from e2e.clients.video.video_playback import Recording
from e2e.clients.video.video_samples import AAC, encode, h264, pictures, tone


def main(endpoint: str, host: str, port: str) -> None:
    camera = Camera(encode(pictures(), h264(25)).with_audio(encode(tone(), AAC)), {"opus"})
    threading.Thread(target=Server((host, int(port)), {"door": camera}).serve_forever, daemon=True).start()
    video, door = client("kinesisvideo", endpoint), {"StreamName": "door"}
    wait("the recording", Recording(endpoint, "door").fragments)

    version = video.describe_stream(**door)["StreamInfo"]["Version"]
    video.tag_stream(**door, Tags={"site": "north"})
    video.update_stream(**door, CurrentVersion=version, DeviceName="bell")
    wait("a new version", lambda: video.describe_stream(**door)["StreamInfo"]["Version"] != version)


main(*sys.argv[1:])
