"""Serves the files of a folder as every repository, with the API of Hugging Face.

    model_hub.py HOST PORT FOLDER

The ONNX files of a repository whose name has the word "damaged" arrive with a wrong byte.
"""

import hashlib
import json
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path


def entry(file: Path) -> dict[str, object]:
    content = file.read_bytes()
    listed = {"path": file.name, "size": len(content), "type": "file"}
    if file.suffix == ".onnx":
        return {**listed, "oid": "0" * 40, "lfs": {"oid": hashlib.sha256(content).hexdigest()}}
    return {**listed, "oid": hashlib.sha1(b"blob %d\0" % len(content) + content).hexdigest()}


def hub(host: str, port: int, folder: Path) -> ThreadingHTTPServer:
    class Hub(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            file = folder / Path(self.path).name
            if self.path.startswith("/api/models/"):
                self.answer(200, json.dumps([entry(it) for it in folder.iterdir()]).encode())
            elif not self.path.startswith("/files/"):
                # Hugging Face, too, has its files on other servers.
                self.answer(302, b"", location=f"/files{self.path}")
            elif "damaged" in self.path and file.suffix == ".onnx":
                self.answer(200, b"?" + file.read_bytes()[1:])
            else:
                self.answer(200, file.read_bytes())

        def answer(self, status: int, body: bytes, **headers: str) -> None:
            self.send_response(status)
            for name, value in {"content-length": str(len(body)), **headers}.items():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_: object) -> None:
            pass

    return ThreadingHTTPServer((host, port), Hub)


if __name__ == "__main__":
    hub(sys.argv[1], int(sys.argv[2]), Path(sys.argv[3])).serve_forever()
