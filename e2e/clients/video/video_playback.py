"""The URLs and files of a whole recording, and its pictures as ffmpeg decodes them."""

import tempfile
import time
from typing import Any

from e2e.clients.video.video_client import client, ffmpeg


def checksums(source: bytes | str) -> list[str]:
    """One for each picture of a file or a URL."""
    if isinstance(source, bytes):
        with tempfile.NamedTemporaryFile() as file:
            file.write(source)
            file.flush()
            return checksums(file.name)
    lines = ffmpeg("-i", source, "-map", "0:v", "-fps_mode", "passthrough", "-f", "framemd5", "-").decode()
    return [line.split()[-1] for line in lines.splitlines() if not line.startswith("#")]


class Recording:
    """All fragments of a stream, by the clock of its producer."""

    def __init__(self, endpoint: str, name: str) -> None:
        self.archive, self.stream = client("kinesis-video-archived-media", endpoint), {"StreamName": name}
        times = {"StartTimestamp": time.time() - 3600, "EndTimestamp": time.time() + 3600}
        self.selector = {"FragmentSelectorType": "PRODUCER_TIMESTAMP", "TimestampRange": times}

    def fragments(self) -> list[dict[str, Any]]:
        """None while the stream is not ready, or the server does not know the access key yet."""
        try:
            return list(self.archive.list_fragments(**self.stream, FragmentSelector=self.selector)["Fragments"])
        except self.archive.exceptions.ClientError:
            return []

    def clip(self) -> bytes:
        return bytes(self.archive.get_clip(**self.stream, ClipFragmentSelector=self.selector)["Payload"].read())

    def hls(self, **more: str) -> str:
        request = {"PlaybackMode": "ON_DEMAND", "HLSFragmentSelector": self.selector, **more}
        return str(self.archive.get_hls_streaming_session_url(**self.stream, **request)["HLSStreamingSessionURL"])

    def dash(self) -> str:
        request = {"PlaybackMode": "ON_DEMAND", "DASHFragmentSelector": self.selector}
        return str(self.archive.get_dash_streaming_session_url(**self.stream, **request)["DASHStreamingSessionURL"])
