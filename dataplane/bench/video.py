"""Measures what cameras of 4 Mbit/s and their viewers cost, beside ffmpeg's segment recording.

    cargo build --release -p dataplane && e2e/clients/build.sh
    python3 dataplane/bench/video.py

Each camera sends the same 20 seconds of H.264 in Matroska over TCP, with a key frame in each second. Leat makes each fragment
durable before it acknowledges it. ffmpeg runs once for each camera, copies the frames into files, and flushes nothing.

- Real time: cameras send 25 pieces in each second. The processor time of the receivers counts, from the fifth second on.
- Full speed: 40 cameras send as fast as they can; the sender shares the processors. The time ends with the last acknowledgement,
  or when ffmpeg has ended and its files are flushed. The median of three runs in turn counts.
- Viewers: each reads the live playlist of one camera twice in a second, and each new fragment once.
- Delay: from the time of a picture at the camera until hls.js shows it in Chromium, with its default settings, after five
  seconds of playing. With parts, the video stream has `lowLatency: {}`. The median of three runs counts.
"""

import http.client
import json
import os
import re
import shutil
import socket
import statistics
import subprocess
import time
import urllib.parse
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
LEAT = Path(os.environ.get("LEAT", ROOT / "target/release/leat"))
WORK = ROOT / "target/video-bench"
SECONDS, WARM_SECONDS, PIECES_PER_SECOND = 20, 5, 25
# A server without a credentials file accepts any signature.
HEADERS = {"host": "leat", "x-amz-date": "20260101T000000Z",
           "authorization": "AWS4-HMAC-SHA256 Credential=any/20260101/us-east-1/kinesisvideo/aws4_request, SignedHeaders=host, Signature=00"}


def encode() -> bytes:
    source = ["-f", "lavfi", "-i", f"testsrc2=size=1280x720:rate=25:duration={SECONDS}"]
    rate = ["-b:v", "4M", "-minrate", "4M", "-maxrate", "4M", "-bufsize", "1M", "-nal-hrd", "cbr"]
    output = ["-cluster_time_limit", "10000", "-cluster_size_limit", "40M", "-f", "matroska", "-"]
    command = ["ffmpeg", "-v", "error", *source, "-c:v", "libx264", "-preset", "ultrafast", "-g", "25", *rate, *output]
    return subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


def connect(port: int) -> socket.socket:
    deadline = time.monotonic() + 60
    while True:
        try:
            return socket.create_connection(("127.0.0.1", port))
        except ConnectionRefusedError:
            assert time.monotonic() < deadline, "the receiver does not start"
            time.sleep(0.05)


class Receiver:
    """Processes that receive media, with a connection for each camera."""

    def __init__(self) -> None:
        self.processes: list[subprocess.Popen[bytes]] = []
        self.cameras: list[socket.socket] = []

    def processor_seconds(self) -> float:
        threads = [path for process in self.processes for path in Path(f"/proc/{process.pid}/task").glob("*/schedstat")]
        return sum(int(path.read_text().split()[0]) for path in threads) / 1e9

    def finish(self) -> None:
        """Waits until all media is stored."""
        raise NotImplementedError


class Leat(Receiver):
    def __init__(self, cameras: int, media: bytes, **spec: object) -> None:
        super().__init__()
        manifest, resource = WORK / "cameras.yaml", {"apiVersion": "leat.dev/v1alpha1", "kind": "VideoStream", "spec": {"retentionHours": 1, **spec}}
        manifest.write_text("\n---\n".join(json.dumps(resource | {"metadata": {"name": f"camera-{camera}"}}) for camera in range(cameras)))
        self.port = free_port()
        command: list[str | Path] = [LEAT, "standalone", "--data-dir", WORK / "data", "--listen", f"127.0.0.1:{self.port}"]
        self.processes.append(subprocess.Popen([*command, "-f", manifest], stderr=subprocess.DEVNULL))
        connect(self.port).close()
        for camera in range(cameras):
            while self.call("describeStream", {"StreamName": f"camera-{camera}"})["StreamInfo"]["Status"] != "ACTIVE":
                time.sleep(0.05)
        for camera in range(cameras):
            headers = HEADERS | {"x-amzn-stream-name": f"camera-{camera}", "x-amzn-fragment-timecode-type": "RELATIVE",
                                 "content-length": str(len(media)), "connection": "close"}
            self.cameras.append(connect(self.port))
            lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
            self.cameras[-1].sendall(f"POST /putMedia HTTP/1.1\r\n{lines}\r\n".encode())

    def call(self, operation: str, request: dict[str, Any]) -> Any:
        connection = http.client.HTTPConnection("127.0.0.1", self.port)
        connection.request("POST", f"/{operation}", json.dumps(request), HEADERS)
        response = connection.getresponse()
        assert response.status == 200, response.read()
        return json.load(response)

    def live_url(self) -> str:
        request = {"StreamName": "camera-0", "DisplayFragmentTimestamp": "ALWAYS", "DiscontinuityMode": "ON_DISCONTINUITY",
                   "HLSFragmentSelector": {"FragmentSelectorType": "PRODUCER_TIMESTAMP"}}
        return str(self.call("getHLSStreamingSessionURL", request)["HLSStreamingSessionURL"])

    def finish(self) -> None:
        for camera in self.cameras:
            acks = camera.makefile("rb").read()
            assert acks.count(b"PERSISTED") == SECONDS, acks


def leat_with_parts(cameras: int, media: bytes) -> Leat:
    return Leat(cameras, media, lowLatency={})


class Ffmpeg(Receiver):
    def __init__(self, cameras: int, _: bytes) -> None:
        super().__init__()
        for camera in range(cameras):
            port = free_port()
            source = ["-probesize", "32k", "-f", "matroska", "-i", f"tcp://127.0.0.1:{port}?listen"]
            output = ["-c", "copy", "-f", "segment", "-segment_time", "1", f"{WORK}/{camera}-%d.mkv"]
            self.processes.append(subprocess.Popen(["ffmpeg", "-nostdin", "-v", "error", *source, *output]))
            self.cameras.append(connect(port))

    def finish(self) -> None:
        for camera in self.cameras:
            camera.close()
        assert not any(process.wait() for process in self.processes)
        os.sync()
        assert len(list(WORK.iterdir())) == SECONDS * len(self.cameras)


@contextmanager
def running(start: Callable[[int, bytes], Receiver], cameras: int, media: bytes) -> Iterator[Any]:
    shutil.rmtree(WORK, ignore_errors=True)
    WORK.mkdir(parents=True)
    os.sync()
    receiver = start(cameras, media)
    try:
        yield receiver
    finally:
        for process in receiver.processes:
            process.kill()
            process.wait()
        shutil.rmtree(WORK)


def send_in_real_time(receiver: Receiver, media: bytes) -> float:
    """Returns the share of a processor that the receiver uses."""
    pieces, start, before = SECONDS * PIECES_PER_SECOND, time.monotonic(), 0.0
    for piece in range(pieces):
        time.sleep(max(0, start + (piece + 1) / PIECES_PER_SECOND - time.monotonic()))
        if piece == WARM_SECONDS * PIECES_PER_SECOND:
            before = receiver.processor_seconds()
        for camera in receiver.cameras:
            camera.sendall(media[len(media) * piece // pieces:len(media) * (piece + 1) // pieces])
    used = receiver.processor_seconds() - before
    assert time.monotonic() < start + SECONDS + 2, "the receiver is slower than the cameras"
    receiver.finish()
    return used / (SECONDS - WARM_SECONDS)


def send_at_full_speed(receiver: Receiver, media: bytes) -> float:
    """Returns the number of cameras that would send as much in real time."""
    start = time.monotonic()
    with ThreadPoolExecutor(len(receiver.cameras)) as pool:
        list(pool.map(lambda camera: camera.sendall(media), receiver.cameras))
    receiver.finish()
    return len(receiver.cameras) * SECONDS / (time.monotonic() - start)


def watch(leat: Leat, viewers: int) -> None:
    time.sleep(WARM_SECONDS / 2)
    url, end = urllib.parse.urlsplit(leat.live_url()), time.monotonic() + SECONDS - WARM_SECONDS / 2
    connections = {http.client.HTTPConnection("127.0.0.1", leat.port): set[str]() for _ in range(viewers)}

    def get(connection: http.client.HTTPConnection, page: str) -> bytes:
        connection.request("GET", f"{url.path.rpartition('/')[0]}/{page}")
        response = connection.getresponse()
        assert response.status == 200, response.read()
        return response.read()

    while (start := time.monotonic()) < end:
        for connection, seen in connections.items():
            playlist = get(connection, f"getHLSMediaPlaylist.m3u8?{url.query}&TrackNumber=1").decode()
            for page in set(re.findall(r"^getMP4MediaFragment.*", playlist, re.M)) - seen:
                get(connection, page)
                seen.add(page)
        time.sleep(max(0, start + 0.5 - time.monotonic()))
    assert all(len(seen) >= SECONDS - 3 for seen in connections.values()), "the viewers are slower than the camera"


def play(leat: Leat) -> Any:
    time.sleep(WARM_SECONDS)
    return json.loads(subprocess.check_output(["node", "live.mjs", leat.live_url()], cwd=ROOT / "e2e/clients/sdk/js"))


def main() -> None:
    media = encode()
    print(f"a camera sends {len(media) * 8 / SECONDS / 1e6:.2f} Mbit/s")
    receivers: dict[str, Callable[[int, bytes], Receiver]] = {"Leat": Leat, "Leat with parts": leat_with_parts, "Ffmpeg": Ffmpeg}
    for cameras in (10, 100):
        for name, start in receivers.items():
            with running(start, cameras, media) as receiver:
                print(f"{name}, {cameras} cameras in real time: {send_in_real_time(receiver, media):.1%} of a processor", flush=True)
    speeds: dict[str, list[float]] = {}
    for kind in 3 * (Leat, Ffmpeg):
        with running(kind, 40, media) as receiver:
            speeds.setdefault(kind.__name__, []).append(send_at_full_speed(receiver, media))
    for name, runs in speeds.items():
        print(f"{name} at full speed: {statistics.median(runs):.0f} cameras ({min(runs):.0f} to {max(runs):.0f})", flush=True)
    with ThreadPoolExecutor() as pool:
        for viewers in (10, 100):
            with running(Leat, 1, media) as leat:
                watching = pool.submit(watch, leat, viewers)
                share = pool.submit(send_in_real_time, leat, media)
                watching.result()
                print(f"one camera with {viewers} viewers: {share.result():.1%} of a processor", flush=True)
        for name in ("Leat", "Leat with parts"):
            played = []
            for _ in range(3):
                with running(receivers[name], 1, media) as leat:
                    playing = pool.submit(play, leat)
                    send_in_real_time(leat, media)
                    played.append(playing.result())
            delays = [round(run["delay"], 2) for run in played]
            print(f"{name}, delay: {statistics.median(delays):.1f} s of {delays}; {sum(run['stalls'] for run in played)} stalls", flush=True)


if __name__ == "__main__":
    main()
