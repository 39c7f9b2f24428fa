"""Sends a second of video that asks for images to the video stream `gate`: video_tagged.py ENDPOINT"""

import sys
import time

from e2e.clients.video.video_analysis import tags, with_tags
from e2e.clients.video.video_client import MATROSKA, ffmpeg, put_media

media = ffmpeg("-f", "lavfi", "-i", "testsrc=duration=1", "-c:v", "libx264", "-pix_fmt", "yuv420p", *MATROSKA)
tagged = with_tags(media, tags({"AWS_KINESISVIDEO_IMAGE_GENERATION": ""}))
assert put_media(sys.argv[1], "gate", [tagged], time.time()) == 1
