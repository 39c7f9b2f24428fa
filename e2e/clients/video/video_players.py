"""Plays a stream in a browser with hls.js and dash.js, and checks what the pictures show.

    video_players.py ENDPOINT
"""

import base64
import json
import subprocess
import sys
import time
from pathlib import Path

from e2e.clients.video.video_cases import Server
from e2e.clients.video.video_client import client, ffmpeg, put_media
from e2e.clients.video.video_playback import Recording
from e2e.clients.video.video_samples import AAC, Media, encode, h264

SECONDS = 12
# The test picture has its second in large digits, in this area.
DIGITS = "crop=64:56:224:62,format=gray"
PICTURES = ["-f", "lavfi", "-i", f"testsrc=size=320x180:rate=25:duration={SECONDS}"]
MEDIA = [
    *PICTURES,
    *["-f", "lavfi", "-i", f"sine=frequency=440:sample_rate=48000:duration={SECONDS}"],
    *["-c:v", "libx264", "-pix_fmt", "yuv420p"],
    *["-g", "50", "-bf", "2", "-c:a", "aac", "-cluster_time_limit", "10000"],
    *["-cluster_size_limit", "40M", "-f", "matroska", "-"],
]


def read_second(screenshot: str) -> int:
    """The second whose digits are most like those in a screenshot."""
    shown = ffmpeg("-i", "-", "-vf", DIGITS, "-f", "rawvideo", "-", data=base64.b64decode(screenshot))
    digits = ffmpeg(*PICTURES, "-vf", f"framestep=25,{DIGITS}", "-f", "rawvideo", "-")
    differences = [sum(abs(a - b) for a, b in zip(shown, digits[second * len(shown):])) for second in range(SECONDS)]
    return differences.index(min(differences))


def with_gap(endpoint: str) -> Recording:
    """The producer was away for a minute in the middle."""
    sound = encode(f"-f lavfi -i sine=sample_rate=48000:duration={SECONDS}", AAC)
    media = encode(*PICTURES, h264(50)).with_audio(sound)
    halves = [Media(media.tracks, [it for it in media.frames if (it.time_ms < 6000) == is_first]) for is_first in (True, False)]
    recording = Recording(endpoint, "gap")
    client("kinesisvideo", endpoint).create_stream(**recording.stream, DataRetentionInHours=1)
    put_media(endpoint, "gap", [halves[0].body(), halves[1].shifted(60_000).body()], time.time())
    return recording


def main() -> None:
    endpoint = sys.argv[1]
    server = Server(endpoint)
    server.client("kinesisvideo").create_stream(StreamName="gate", DataRetentionInHours=1)
    media = subprocess.run(["ffmpeg", "-v", "error", *MEDIA], capture_output=True, check=True).stdout
    start = time.time()
    put = ["curl", "--silent", "--fail", "--data-binary", "@-", f"{endpoint}/putMedia"]
    put += ["--aws-sigv4", "aws:amz:us-west-2:kinesisvideo", "--user", "any:any"]
    put += ["--header", "x-amzn-stream-name: gate"]
    put += ["--header", "x-amzn-fragment-timecode-type: RELATIVE"]
    put += ["--header", f"x-amzn-producer-start-timestamp: {start}"]
    acks = subprocess.run(put, input=media, capture_output=True, check=True, timeout=60).stdout
    assert b"PERSISTED" in acks and b"ERROR" not in acks, acks

    archive = server.client("kinesis-video-archived-media")
    selector = {
        "FragmentSelectorType": "PRODUCER_TIMESTAMP",
        "TimestampRange": {"StartTimestamp": start - 1, "EndTimestamp": start + 60},
    }
    request = {"StreamName": "gate", "PlaybackMode": "ON_DEMAND"}
    hls = archive.get_hls_streaming_session_url(**request, HLSFragmentSelector=selector)
    dash = archive.get_dash_streaming_session_url(**request, DASHFragmentSelector=selector)
    directory = Path(__file__).parents[1] / "sdk/js"
    for kind, url in [
        ("hls", hls["HLSStreamingSessionURL"]),
        ("dash", dash["DASHStreamingSessionURL"]),
        ("dash", with_gap(endpoint).dash()),
    ]:
        command = ["node", "player.mjs", kind, url]
        done = subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=90)
        assert done.returncode == 0, f"{kind}: {done.stdout}{done.stderr}"
        result = json.loads(done.stdout)
        for screenshot, at in [result.pop("played"), result.pop("sought")]:
            shown = read_second(screenshot)
            assert abs(shown + 0.5 - (at - result["start"])) < 0.7, f"{kind}: second {shown} is shown at {at}: {result}"
        assert result["audio"], f"{kind}: no sound: {result}"
        print(kind, result)


if __name__ == "__main__":
    main()
