"""An RTSP camera that can have the faults of real ones. It sends all its media at once, and ends the connection."""

import hashlib
import re
import socket
import socketserver
import struct
import time
from collections.abc import Iterator
from dataclasses import dataclass, field

from e2e.clients.video.matroska import CODEC_ID, CODEC_PRIVATE, SAMPLE_RATE, Frame
from e2e.clients.video.video_samples import Media

USER, PASSWORD = "admin", "secret"
PAYLOAD_BYTES = 1000
RECEIVER_REPORT = 201
Answer = tuple[int, list[str], str]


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
    has_got_options: bool = False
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
            config = self.media.tracks[1][CODEC_PRIVATE]
            if "latm" in self.faults:
                codec, config = "MP4A-LATM", (1 << 30 | int.from_bytes(config[:2]) << 1).to_bytes(4)
            lines += ["m=audio 0 RTP/AVP 97", f"a=rtpmap:97 {codec}/{self.sound_rate()}", "a=control:2"]
            lines += [f"a=fmtp:97 config={config.hex()}"]
        return "".join(f"{line}\r\n" for line in lines)

    def payloads(self, frame: Frame) -> Iterator[bytes]:
        if frame.track == 2:
            header = struct.pack(">HH", 16, len(frame.data) << 3) if self.is_aac() else b""
            if "latm" in self.faults:
                header = b"\xff" * (len(frame.data) // 255) + bytes([len(frame.data) % 255])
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

    def packets(self, tracks: set[int]) -> Iterator[tuple[int, bytes]]:
        """Each with its track."""
        numbers, started = dict.fromkeys(tracks, 65_530), time.monotonic()
        for frame in (frame for frame in self.media.frames if frame.track in tracks):
            if self.is_live or "real time" in self.faults:
                time.sleep(max(started + frame.time_ms / 1000 - time.monotonic(), 0))
            timestamp = frame.time_ms * (90_000 if frame.track == 1 else self.sound_rate()) // 1000 % 2**32
            source = 7 + ("changing source" in self.faults and frame.time_ms > 2500)
            payloads, packets = list(self.payloads(frame)), []
            for count, payload in enumerate(payloads, 1):
                numbers[frame.track] = (numbers[frame.track] + 1) % 2**16
                kind = (count == len(payloads)) << 7 | 95 + frame.track
                packets.append(struct.pack(">BBHII", 0x80, kind, numbers[frame.track], timestamp, source) + payload)
            if "disorder" in self.faults:
                packets = packets[::-1] + packets[:1]
            if "losses" in self.faults and frame.is_key:
                del packets[-2]
            yield from ((frame.track, packet) for packet in packets)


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
        self.nonce = 0
        # For each track its channel, or with UDP the port of the client.
        self.targets: dict[int, int] = {}
        self.started: set[int] = set()
        self.udp: socket.socket | None = None
        while line := self.rfile.readline().decode():
            method, url, _ = line.split()
            lines = iter(lambda: self.rfile.readline().decode().strip(), "")
            headers = dict(line.split(": ", 1) for line in lines)
            camera = self.server.cameras[url.split("/")[3]]
            if "slow answer" in camera.faults and method == "DESCRIBE":
                self.respond(headers, (100, [], ""))
                time.sleep(11)
            answer = self.refusal(camera, method, url, headers) or self.answer(camera, method, url, headers)
            self.respond(headers, answer)
            if self.started and self.started == set(self.targets):
                camera.has_played = not camera.is_live
                return self.play(camera)
            if "short connections" in camera.faults and not self.targets:
                return

    def respond(self, request: dict[str, str], answer: Answer) -> None:
        status, more, body = answer
        head = [f"RTSP/1.0 {status} Status", f"CSeq: {request['CSeq']}", f"Content-Length: {len(body)}", *more]
        self.wfile.write("\r\n".join([*head, "", body]).encode())

    def refusal(self, camera: Camera, method: str, url: str, headers: dict[str, str]) -> Answer | None:
        digest = md5(md5(USER, "camera", PASSWORD), str(self.nonce), md5(method, url))
        given, has_two = headers.get("Authorization", ""), "two algorithms" in camera.faults
        if digest not in given or ("algorithm=" in given) != has_two:
            challenge = f'WWW-Authenticate: Digest realm="camera", nonce="{self.nonce}"'
            challenge += ", stale=TRUE" if self.nonce else ""
            # The camera cannot verify the algorithm that it prefers.
            endings = [" algorithm=SHA-256", ', algorithm="md5",'] if has_two else [""]
            return 401, [challenge + ending for ending in endings], ""
        self.nonce += "expiring nonce" in camera.faults
        camera.has_got_options |= method == "OPTIONS"
        is_track = url[-1].isdigit() and url[-2] == "/"
        statuses = {
            503: camera.has_played,
            501: "no options" in camera.faults and method == "OPTIONS",
            455: "needs options" in camera.faults and not camera.has_got_options,
            404: "resolved urls" in camera.faults and method == "SETUP" and "index.sdp" in url,
            459: "single tracks" in camera.faults and method == "PLAY" and not is_track,
            457: "no range" in camera.faults and "Range" in headers,
            500: "refused sound" in camera.faults and method == "SETUP" and url.endswith("2"),
            454: method == "PLAY" and headers.get("Session") != "1",
        }
        return next(((status, [], "") for status, applies in statuses.items() if applies), None)

    def answer(self, camera: Camera, method: str, url: str, headers: dict[str, str]) -> Answer:
        if method == "DESCRIBE" and "redirect" in camera.faults and not url.endswith("/main"):
            return 302, [f"Location: {url}/main"], ""
        if method == "DESCRIBE":
            base = [f"Content-Base: {url}/index.sdp"] if "resolved urls" in camera.faults else []
            return 200, base, camera.description()
        if method == "SETUP":
            track, transport = int(url[-1]), headers["Transport"]
            self.targets[track] = int(re.findall(r"(?:interleaved|client_port)=(\d+)", transport)[0])
            if "client_port" in transport:
                self.udp = self.udp or self.open_udp()
                # One socket serves RTP and RTCP.
                transport += ";server_port={0}-{0}".format(self.udp.getsockname()[1])
            source = ";ssrc=12345678" if "announced source" in camera.faults else ""
            session = track if "two sessions" in camera.faults else 1
            return 200, [f"Transport: {transport}{source}", f"Session: {session}"], ""
        if method == "PLAY":
            self.started |= {int(url[-1])} if "single tracks" in camera.faults else set(self.targets)
        return 200, [], ""

    def open_udp(self) -> socket.socket:
        udp = socket.socket(type=socket.SOCK_DGRAM)
        udp.bind((self.connection.getsockname()[0], 0))
        udp.settimeout(10)
        return udp

    def play(self, camera: Camera) -> None:
        for count, (track, packet) in enumerate(camera.packets(self.started)):
            if not self.udp:
                self.wfile.write(struct.pack(">cBH", b"$", self.targets[track], len(packet)) + packet)
                continue
            self.udp.sendto(packet, (self.client_address[0], self.targets[track]))
            # The camera goes on only after a report about its source.
            while "needs reports" in camera.faults and count == 20:
                report = self.udp.recv(1000)
                if (report[1], report[8:12]) == (RECEIVER_REPORT, packet[8:12]):
                    break
