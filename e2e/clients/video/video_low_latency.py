"""Sends media in real time to the video stream `live`, which has parts of 300 ms, and follows them as players do.

    video_low_latency.py ENDPOINT [browser]
"""

import json
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from threading import Event

from botocore.exceptions import ClientError

from e2e.clients.video.video_cases import frames_of, played_frames
from e2e.clients.video.video_client import MATROSKA, ffmpeg, get, hls_url, put_media, wait

SECONDS, PIECES_PER_SECOND, FRAGMENTS_READ = 120, 25, 2
MEDIA = [
    *["-f", "lavfi", "-i", f"testsrc=size=160x90:rate=25:duration={SECONDS}", "-f", "lavfi", "-i", f"sine=duration={SECONDS}"],
    *["-c:v", "libx264", "-preset", "veryfast", "-pix_fmt", "yuv420p", "-g", "50", "-bf", "2", "-c:a", "aac", *MATROSKA],
]


def in_real_time(media: bytes, is_done: Event) -> Iterator[bytes]:
    pieces, start = SECONDS * PIECES_PER_SECOND, time.monotonic()
    for piece in range(pieces):
        is_done.wait(start + piece / PIECES_PER_SECOND - time.monotonic())
        yield media[len(media) * piece // pieces:len(media) * (piece + 1) // pieces]


def follow_parts(session: str, track: int) -> list[str]:
    """Reads the parts of the next fragments, each when a playlist that waits for it has it. Returns the hashes of their frames."""
    page = f"getHLSMediaPlaylist.m3u8?{session.split('?')[1]}&TrackNumber={track}"

    def segments(query: str) -> tuple[str, int, list[list[str]]]:
        """The playlist, the sequence number of the incomplete fragment, and the parts of all fragments."""
        playlist = get(session, page + query).decode()
        parts = [re.findall('#EXT-X-PART:.*URI="(.*?)"', segment) for segment in playlist.split("#EXTINF")]
        return playlist, int(re.findall(r"MEDIA-SEQUENCE:(\d+)", playlist)[0]) + len(parts) - 1, parts

    playlist, first, _ = segments("")
    assert "#EXT-X-PROGRAM-DATE-TIME" in playlist, playlist
    media, early = get(session, re.findall('MAP:URI="(.*?)"', playlist)[0]), 0
    for sequence in range(first + 1, first + 1 + FRAGMENTS_READ):
        part = 0
        while True:
            playlist, arriving, parts = segments(f"&_HLS_msn={sequence}&_HLS_part={part}")
            # A request can end before its part is there.
            listed = parts[sequence - arriving - 1] if sequence <= arriving else []
            if part < len(listed):
                media += get(session, listed[part])
                part, early = part + 1, early + (sequence == arriving)
            elif sequence < arriving:
                break
        assert 6 <= part, playlist
    assert early, "no part was there before the end of its fragment"
    with tempfile.NamedTemporaryFile(suffix=".mp4") as file:
        Path(file.name).write_bytes(media)
        return played_frames(file.name, 1)[1]


def main(endpoint: str, has_browser: bool) -> None:
    media, is_done = ffmpeg(*MEDIA), Event()

    def live_url() -> str | None:
        try:
            return hls_url(endpoint, "live")
        except ClientError:
            return None

    with ThreadPoolExecutor() as pool:
        sent = pool.submit(put_media, endpoint, "live", in_real_time(media, is_done), time.time())
        try:
            session = wait("the first fragment", live_url)
            for want, got in zip((frames_of(media)[track] for track in (1, 2)), pool.map(follow_parts, [session] * 2, [1, 2]), strict=True):
                assert 50 * FRAGMENTS_READ <= len(got) and " ".join(got) in " ".join(want), (len(got), got)
            if has_browser:
                played = json.loads(subprocess.check_output(["node", "live.mjs", session], cwd=Path(__file__).parents[1] / "sdk/js", timeout=90))
                assert played["parts"] and played["audio"], played
        finally:
            is_done.set()
            sent.result()


main(sys.argv[1], "browser" in sys.argv)
