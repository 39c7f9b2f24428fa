"""Serves the camera `stream1` in real time, until standard input ends.

video_plain_camera.py HOST PORT
"""

import sys
import threading

from e2e.clients.video.faulty_camera import Camera, Server
from e2e.clients.video.video_samples import encode, h264, pictures

camera = Camera(encode(pictures("64x48", 5, 600), h264(5)), is_live=True)
threading.Thread(target=Server((sys.argv[1], int(sys.argv[2])), {"stream1": camera}).serve_forever, daemon=True).start()
sys.stdin.read()
