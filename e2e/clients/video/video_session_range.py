"""Checks that the URL of a session gives the fragments of its playlist, and no others.

video_session_range.py ENDPOINT

The video stream `gate` must have partial segments.
"""

import re
import sys
import time
import urllib.error

from e2e.clients.video.video_client import client, get, hls_url, put_media
from e2e.clients.video.video_samples import encode, h264, pictures

FRAGMENTS = 6


def is_served(session: str, page: str, query: str) -> bool:
    try:
        return bool(get(session, f"{page}?{session.split('?')[1]}&TrackNumber=1&{query}"))
    except urllib.error.HTTPError as error:
        assert error.code == 404, error
        return False


def served(session: str, numbers: list[str]) -> list[int]:
    """The positions of the fragments that the session gives. Every way to ask for one must agree."""
    found = []
    for at, number in enumerate(numbers):
        names = [f"SequenceNumber={at}", f"FragmentNumber={number}"]
        ways = [(page, name) for page in ("getMP4MediaFragment.mp4", "getTSFragment.ts") for name in names]
        ways += [("getMP4MediaFragment.mp4", f"{name}&Part=0") for name in names]
        answers = {way: is_served(session, *way) for way in ways}
        assert len(set(answers.values())) == 1, answers
        found += [at] * all(answers.values())
    return found


def main(endpoint: str) -> None:
    archive, start = client("kinesis-video-archived-media", endpoint), int(time.time()) - 60
    for at, size in enumerate(["64x48", "96x64"]):
        media = encode(pictures(size, seconds=FRAGMENTS // 2), h264(25))
        put_media(endpoint, "gate", [media.body()], start + at * FRAGMENTS // 2)
    numbers = sorted((it["FragmentNumber"] for it in archive.list_fragments(StreamName="gate")["Fragments"]), key=int)
    assert len(numbers) == FRAGMENTS, numbers

    def selector(**times: float) -> dict[str, object]:
        return {"FragmentSelectorType": "PRODUCER_TIMESTAMP", "TimestampRange": times}

    second = selector(StartTimestamp=start + 1, EndTimestamp=start + 1.5)
    for mode in ("ON_DEMAND", "LIVE_REPLAY"):
        hls = hls_url(endpoint, "gate", PlaybackMode=mode, HLSFragmentSelector=second)
        dash = archive.get_dash_streaming_session_url(StreamName="gate", PlaybackMode=mode, DASHFragmentSelector=second)
        for session in (hls, dash["DASHStreamingSessionURL"]):
            assert served(session, numbers) == [1], (mode, served(session, numbers))
            headers = [is_served(session, "getMP4InitFragment.mp4", f"SequenceNumber={at}") for at in (0, 3)]
            assert headers == [True, False], headers
    replay = hls_url(
        endpoint, "gate", PlaybackMode="LIVE_REPLAY", HLSFragmentSelector=selector(StartTimestamp=start + 4)
    )
    assert served(replay, numbers) == [4, 5]
    live = hls_url(endpoint, "gate", MaxMediaPlaylistFragmentResults=2)
    playlist = get(live, f"getHLSMediaPlaylist.m3u8?{live.split('?')[1]}&TrackNumber=1").decode()
    assert set(re.findall(r"FragmentNumber=(\d+)", playlist)) == set(numbers[4:]), playlist
    assert served(live, numbers) == [4, 5]


main(sys.argv[1])
