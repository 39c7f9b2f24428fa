"""Lets cameras with faults be recorded, and compares the recordings with what they sent.

video_cameras.py                 prints the names of the cameras
video_cameras.py ENDPOINT PORT   serves them at rtsp://127.0.0.1:PORT/NAME
"""

import sys
import threading
from collections.abc import Callable
from dataclasses import replace
from functools import cache

from e2e.clients.video.faulty_camera import Camera, Server, parameter_sets
from e2e.clients.video.matroska import CODEC_PRIVATE
from e2e.clients.video.video_client import ffmpeg, wait
from e2e.clients.video.video_playback import Recording, checksums
from e2e.clients.video.video_samples import AAC, Media, encode, h264, mulaw, pictures, tone

RATE, SECONDS = 10, 4


@cache
def video(parameters: str = "") -> Media:
    codec = f"-c:v libx264 -preset veryfast -threads 1 -x264-params keyint={RATE}:scenecut=0:bframes=0{parameters}"
    return encode(pictures("160x90", RATE), codec)


@cache
def aac(channels: int = 1) -> Media:
    return encode(tone(), AAC, f"-ac {channels}")


def with_pause(sound: Media, start_ms: int) -> Camera:
    frames = [frame for frame in sound.frames if not start_ms <= frame.time_ms < start_ms + 2400]
    return Camera(video().with_audio(Media(sound.tracks, frames)))


def switched_on_earlier(parameters: str) -> Camera:
    """Its only IDR picture is gone."""
    media = video(parameters)
    second_key = [at for at, frame in enumerate(media.frames) if frame.is_key][1]
    return Camera(Media(media.tracks, media.frames[second_key:]))


def changing_parameters() -> Camera:
    """Each group of pictures changes to another quantiser, which is in the picture parameter set."""
    fine, coarse = (encode(pictures("160x90", RATE), h264(RATE, more=f":qp={qp}")) for qp in (20, 36))
    changed = parameter_sets(coarse.tracks[0][CODEC_PRIVATE])[1]
    assert changed != parameter_sets(fine.tracks[0][CODEC_PRIVATE])[1]
    frames = []
    for at, pair in enumerate(zip(fine.frames, coarse.frames, strict=True)):
        frame = pair[at % RATE >= RATE // 2]
        sets = {0: parameter_sets(fine.tracks[0][CODEC_PRIVATE])[1], RATE // 2: changed}
        prefix = len(sets[at % RATE]).to_bytes(4) + sets[at % RATE] if at % RATE in sets else b""
        frames.append(replace(frame, data=prefix + frame.data))
    return Camera(Media(fine.tracks, frames))


def large_key_frames() -> Media:
    """They exceed the default receive buffer of Linux, but not the default of `net.core.rmem_max`."""
    media = encode(f"{pictures('400x300', RATE, 1)},noise=alls=60,loop=30:1", h264(RATE, more=":qp=20"))
    assert 100_000 < len(media.frames[0].data) < 170_000, len(media.frames[0].data)
    return media


CAMERAS: dict[str, Callable[[], Camera]] = {
    "moved": lambda: Camera(video(), {"redirect", "expiring nonce"}),
    "sources": lambda: Camera(video().with_audio(aac()), {"announced source", "changing source", "two sessions"}),
    "opus": lambda: Camera(video().with_audio(aac()), {"opus"}),
    "refused-sound": lambda: Camera(video().with_audio(aac()), {"refused sound"}),
    "damaged-sound": lambda: Camera(video().with_audio(aac()), {"damaged sound"}),
    "late-sound": lambda: with_pause(aac(), -100),
    "paused-stereo": lambda: with_pause(aac(2), 800),
    "paused-g711": lambda: with_pause(mulaw(), 800),
    "open-groups": lambda: switched_on_earlier(":bframes=2:b-adapt=0:open-gop=1"),
    "gradual-refresh": lambda: switched_on_earlier(":intra-refresh=1"),
    "changing-parameters": changing_parameters,
    "latm": lambda: Camera(video().with_audio(aac()), {"latm"}),
    "strict": lambda: Camera(video().with_audio(aac()), {"needs options", "resolved urls", "single tracks"}),
    "old": lambda: Camera(video(), {"no options", "no range", "short connections", "two algorithms"}),
    "udp-disorder": lambda: Camera(video().with_audio(aac()), {"disorder", "real time"}),
    "udp-large": lambda: Camera(large_key_frames(), {"real time"}),
    "udp-reports": lambda: Camera(video(), {"needs reports"}),
    "udp-losses": lambda: Camera(video(), {"losses", "real time"}),
    "slow": lambda: Camera(video(), {"slow answer"}),
}


def check(endpoint: str, name: str, camera: Camera) -> None:
    recording = Recording(endpoint, name)
    last_ms = max(frame.time_ms for frame in camera.media.frames) - camera.media.frames[0].time_ms
    wait(f"the media of {name}", lambda: camera.has_played)
    if "losses" in camera.faults:
        return
    wait(
        f"the end of {name}",
        lambda: last_ms - 300 < sum(it["FragmentLengthInMilliseconds"] for it in recording.fragments()),
    )
    sent, clip = checksums(camera.media.body()), recording.clip()
    assert len(sent) >= 2 * RATE, (name, len(sent))
    assert checksums(clip) == sent, name
    if name in {"latm", "strict", "udp-disorder"}:
        # The first and the last frames of sound can be outside the time of the pictures.
        assert all(frame.data in clip for frame in aac().frames[2:-2]), name
    if name.startswith(("late", "paused")):
        for url in [recording.hls(), recording.hls(ContainerFormat="MPEG_TS"), recording.dash()]:
            assert checksums(url) == sent, (name, url)
        # A decoder that meets an error stops, and gives less.
        sound = ffmpeg("-xerror", "-i", "-", "-vn", "-ac", "1", "-ar", "2000", "-f", "u8", "-", data=clip)
        assert abs(len(sound) - 2000 * SECONDS) < 600, (name, len(sound))
        assert set(sound[2800:4000]) <= {127, 128} and max(sound[6800:7400]) > 135, name


def main(endpoint: str, port: str) -> None:
    cameras = {name: make() for name, make in CAMERAS.items()}
    threading.Thread(target=Server(("127.0.0.1", int(port)), cameras).serve_forever, daemon=True).start()
    for name, camera in cameras.items():
        check(endpoint, name, camera)


if len(sys.argv) == 1:
    print(*CAMERAS)
else:
    main(*sys.argv[1:])
