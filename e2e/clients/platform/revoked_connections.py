"""Opens each kind of long connection with each access key, and checks that only those of the first key stay open.

    revoked_connections.py ENDPOINT KEPT_KEY REVOKED_KEY...

It prints a line when all are open. The others must end within a minute from the end of standard input.
"""

import contextlib
import socket
import sys
import threading
import time
from collections.abc import Callable
from functools import partial

from botocore.exceptions import BotoCoreError
from urllib3.exceptions import HTTPError

from e2e.clients.platform.permission_calls import Api
from e2e.clients.platform.permission_table import MEDIA, STREAMS, Case
from e2e.clients.platform.permissions import create_resources
from e2e.clients.video.video_client import wait

SECONDS_MAX = 60
# The start of a Matroska stream. It is sent byte by byte, so that the producer is never idle.
SLOW_MEDIA = b"\x1a\x45\xdf\xa3\x40\xff" + bytes(255)
PONG = b"\x8a\x80\0\0\0\0"


def keep_open(connection: socket.socket, pieces: list[bytes]) -> None:
    """Sends a piece in each second, until the server closes the connection."""
    connection.settimeout(1)
    with contextlib.suppress(ConnectionError):
        for piece in pieces:
            connection.sendall(piece)
            with contextlib.suppress(TimeoutError):
                while connection.recv(4096):
                    pass
                return


def read_to_end(read: Callable[[], object]) -> None:
    with contextlib.suppress(BotoCoreError, HTTPError):
        read()


def connect(api: Api, key: str) -> dict[str, threading.Thread]:
    """Each thread ends with its connection."""
    routes = {"PutMedia": [b"1\r\n%c\r\n" % byte for byte in SLOW_MEDIA], "ConnectAsViewer": [PONG] * 255}
    for name in routes:
        wait(name, partial(lambda name: not api.route(name, key), name))
    work = {name: partial(keep_open, api.open(name, key), pieces) for name, pieces in routes.items()}
    work["GetMedia"] = partial(read_to_end, api.call(Case(MEDIA, "GetMedia", ()), key)["Payload"].read)
    consumer = api.call(Case(STREAMS, "RegisterStreamConsumer", (), {"ConsumerName": key}), key)["Consumer"]
    # A gateway can learn of the consumer a little later.
    time.sleep(1)
    subscribed = api.call(Case(STREAMS, "SubscribeToShard", (), {"ConsumerARN": consumer["ConsumerARN"]}), key)
    work["SubscribeToShard"] = partial(read_to_end, partial(list, subscribed["EventStream"]))
    threads = {f"{name} of {key}": threading.Thread(target=target, daemon=True) for name, target in work.items()}
    for thread in threads.values():
        thread.start()
    return threads


def main(endpoint: str, kept_key: str, *revoked_keys: str) -> None:
    api = Api(endpoint)
    wait("the last access key", lambda: not api.answer(Case(STREAMS, "ListStreams", ()), revoked_keys[-1]))
    create_resources(api, kept_key)
    kept = connect(api, kept_key)
    revoked = {name: thread for key in revoked_keys for name, thread in connect(api, key).items()}
    time.sleep(2)
    assert all(thread.is_alive() for thread in revoked.values()), revoked
    print("open", flush=True)
    sys.stdin.read()
    deadline = time.monotonic() + SECONDS_MAX
    for thread in revoked.values():
        thread.join(deadline - time.monotonic())
    still_open = [name for name, thread in (kept | revoked).items() if thread.is_alive()]
    assert still_open == list(kept), still_open


if __name__ == "__main__":
    main(*sys.argv[1:])
