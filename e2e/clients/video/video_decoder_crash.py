"""Looks at the process that decodes for GetImages, and kills it.

video_decoder_crash.py ENDPOINT SERVER_PID
"""

import contextlib
import os
import re
import signal
import sys
import time
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

from e2e.clients.video.video_client import client, put_media
from e2e.clients.video.video_samples import encode, h264, pictures

SECONDS = 8
ATTEMPTS_MAX = 20


def stopped_decoder(server: str, request: Future[object]) -> Path | None:
    """Stops the child of the server once it has restricted itself. Returns nothing if the request ends first."""
    while not request.done():
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                status = (process / "status").read_text()
                if f"PPid:\t{server}\n" in status and filters(process) > filters(Path("/proc", server)):
                    os.kill(int(process.name), signal.SIGSTOP)
                    return process
    return None


def filters(process: Path) -> int:
    return int(re.findall(r"Seccomp_filters:\t(\d+)", (process / "status").read_text())[0])


def main(endpoint: str, server: str) -> None:
    archive, start = client("kinesis-video-archived-media", endpoint), int(time.time()) - 60
    client("kinesisvideo", endpoint).create_stream(StreamName="gate", DataRetentionInHours=1)
    media = encode(pictures("1280x720", seconds=SECONDS), h264(25 * SECONDS, bit_rate="2M"))
    put_media(endpoint, "gate", [media.body()], start)

    def last_image() -> dict[str, object]:
        times = {"StartTimestamp": start + SECONDS - 1, "EndTimestamp": start + SECONDS - 1}
        found = archive.get_images(StreamName="gate", ImageSelectorType="PRODUCER_TIMESTAMP", Format="JPEG", **times)
        return found["Images"][0]

    with ThreadPoolExecutor() as pool:
        for _ in range(ATTEMPTS_MAX):
            request = pool.submit(last_image)
            if decoder := stopped_decoder(server, request):
                break
        assert decoder, "no restricted process decodes"
        try:
            limits = (decoder / "limits").read_text()
            assert re.search(r"Max data size +1073741824 +1073741824", limits), limits
            assert re.search(r"Max cpu time +60 +60", limits), limits
            # Only root can look into the process.
            if os.geteuid() == 0:
                assert b"AWS_" not in (decoder / "environ").read_bytes()
                files = [os.readlink(file) for file in (decoder / "fd").iterdir()]
                assert len(set(files) - {"/dev/null"}) == 1, files
            assert "ImageContent" in last_image()
        finally:
            os.kill(int(decoder.name), signal.SIGKILL)
        assert request.result().get("Error") == "MEDIA_ERROR", request.result()
    assert "ImageContent" in last_image()


main(*sys.argv[1:])
