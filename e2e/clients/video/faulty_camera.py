"""An RTSP camera that can have the faults of real ones. It sends all its media at once, and ends the connection."""

import hashlib
import re
import socketserver
import struct
import time
from collections.abc import Iterator
from dataclasses import dataclass, field

from e2e.clients.video.matroska import CODEC_ID, CODEC_PRIVATE, SAMPLE_RATE, Frame
from e2e.clients.video.video_samples import Media

USER, PASSWORD = "admin", "secret"
PAYLOAD_BYTES = 1000


def units_of(data: bytes, length_bytes: int = 4) -> Iterator[bytes]:
    while data:
        end = length_bytes + int.from_bytes(data[:length_bytes])
        yield data[length_bytes:end]
        data = data[end:]


def parameter_sets(record: bytes) -> list[bytes]:
    """The first SPS and the first PPS of H.264."""
    sequence = next(units_of(record[6:], 2))
    return [sequence, next(units_of(record[9 + len(sequence) :], 2))]


@dataclass
class Camera:
    """H.264 is track 1. AAC or G.711 is track 2."""

    media: Media
    faults: set[str] = field(default_factory=set)
    has_played: bool = False
    # A live camera sends each frame at its time, and plays for each connection.
    is_live: bool = False

    def sound_rate(self) -> int:
        return int(struct.unpack(">d", self.media.tracks[1][SAMPLE_RATE])[0])

    def is_aac(self) -> bool:
        return self.media.tracks[1][CODEC_ID] == b"A_AAC"

    def description(self) -> str:
        lines = ["v=0", "m=video 0 RTP/AVP 96", "a=rtpmap:96 H264/90000", "a=control:1"]
        if len(self.media.tracks) == 2:
            codec = "opus" if "opus" in self.faults else "mpeg4-generic" if self.is_aac() else "PCMU"
            lines += ["m=audio 0 RTP/AVP 97", f"a=rtpmap:97 {codec}/{self.sound_rate()}", "a=control:2"]
            lines += [f"a=fmtp:97 config={self.media.tracks[1][CODEC_PRIVATE].hex()}"]
        return "".join(f"{line}\r\n" for line in lines)

    def payloads(self, frame: Frame) -> Iterator[bytes]:
        if frame.track == 2:
            header = struct.pack(">HH", 16, len(frame.data) << 3) if self.is_aac() else b""
            is_damaged = "damaged sound" in self.faults and frame.time_ms % 1000 < 70
            yield header + (frame.data[:-3] if is_damaged else frame.data)
            return
        if frame.is_key:
            yield from parameter_sets(self.media.tracks[0][CODEC_PRIVATE])
        for unit in units_of(frame.data):
            if len(unit) <= PAYLOAD_BYTES:
                yield unit
                continue
            for at in range(1, len(unit), PAYLOAD_BYTES):
                flags = (at == 1) << 7 | (len(unit) <= at + PAYLOAD_BYTES) << 6
                yield bytes([unit[0] & 0xE0 | 28, flags | unit[0] & 31]) + unit[at : at + PAYLOAD_BYTES]

    def packets(self, channels: dict[int, int]) -> Iterator[bytes]:
        numbers, started = dict.fromkeys(channels, 0), time.monotonic()
        for frame in (frame for frame in self.media.frames if frame.track in channels):
            if self.is_live:
                time.sleep(max(started + frame.time_ms / 1000 - time.monotonic(), 0))
            timestamp = frame.time_ms * (90_000 if frame.track == 1 else self.sound_rate()) // 1000 % 2**32
            source = 7 + ("changing source" in self.faults and frame.time_ms > 2500)
            payloads = list(self.payloads(frame))
            for count, payload in enumerate(payloads, 1):
                numbers[frame.track] += 1
                kind = (count == len(payloads)) << 7 | 95 + frame.track
                packet = struct.pack(">BBHII", 0x80, kind, numbers[frame.track], timestamp, source) + payload
                yield struct.pack(">cBH", b"$", channels[frame.track], len(packet)) + packet


def md5(*parts: str) -> str:
    return hashlib.md5(":".join(parts).encode()).hexdigest()


class Server(socketserver.ThreadingTCPServer):
    """The path of a URL is the name of a camera."""

    allow_reuse_address = True
    daemon_threads = True

    def __init__(self, address: tuple[str, int], cameras: dict[str, Camera]) -> None:
        super().__init__(address, Session)
        self.cameras = cameras


class Session(socketserver.StreamRequestHandler):
    server: Server

    def handle(self) -> None:
        self.nonce, self.channels = 0, {}
        while line := self.rfile.readline().decode():
            method, url, _ = line.split()
            lines = iter(lambda: self.rfile.readline().decode().strip(), "")
            headers = dict(line.split(": ", 1) for line in lines)
            camera = self.server.cameras[url.split("/")[3]]
            status, more, body = self.answer(camera, method, url, headers)
            head = [f"RTSP/1.0 {status} Status", f"CSeq: {headers['CSeq']}", f"Content-Length: {len(body)}", *more]
            self.wfile.write("\r\n".join([*head, "", body]).encode())
            if (method, status) == ("PLAY", 200):
                camera.has_played = not camera.is_live
                self.wfile.writelines(camera.packets(self.channels))
                return

    def answer(self, camera: Camera, method: str, url: str, headers: dict[str, str]) -> tuple[int, list[str], str]:
        digest = md5(md5(USER, "camera", PASSWORD), str(self.nonce), md5(method, url))
        if digest not in headers.get("Authorization", ""):
            stale = ", stale=TRUE" if self.nonce else ""
            return 401, [f'WWW-Authenticate: Digest realm="camera", nonce="{self.nonce}"{stale}'], ""
        self.nonce += "expiring nonce" in camera.faults
        if camera.has_played:
            return 503, [], ""
        if method == "DESCRIBE" and "redirect" in camera.faults and not url.endswith("/main"):
            return 302, [f"Location: {url}/main"], ""
        if method == "DESCRIBE":
            return 200, [], camera.description()
        if method == "SETUP":
            track = int(url[-1])
            if track == 2 and "refused sound" in camera.faults:
                return 500, [], ""
            self.channels[track] = int(re.findall(r"interleaved=(\d+)", headers["Transport"])[0])
            source = ";ssrc=12345678" if "announced source" in camera.faults else ""
            session = track if "two sessions" in camera.faults else 1
            return 200, [f"Transport: {headers['Transport']}{source}", f"Session: {session}"], ""
        return (200 if headers.get("Session") == "1" else 454), [], ""
