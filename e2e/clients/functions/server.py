"""Serves one transformation, written with AWS's event library for each language: server.py IP PORT

POST /go, /java or /python needs the bearer token "sesame". The function drops the record "drop", fails the record
"fail", and replaces "tea" with "jam" in all others.
"""

import json
import subprocess
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from aws_lambda_powertools.utilities.data_classes import KinesisFirehoseDataTransformationResponse, KinesisFirehoseEvent
from aws_lambda_powertools.utilities.serialization import base64_from_str

BUILT = Path(__file__).parent / "target"
PROGRAMS = {
    "/go": [f"{BUILT}/transform"],
    "/java": ["java", "-cp", f"{BUILT}/classes:{BUILT}/dependency/*", "Transform"],
}


def with_powertools(event: bytes) -> bytes:
    response = KinesisFirehoseDataTransformationResponse()
    for record in KinesisFirehoseEvent(json.loads(event)).records:
        assert record.approximate_arrival_timestamp > 0 and (
            record.metadata is None or record.metadata.subsequence_number == 0
        )
        result = {"drop": "Dropped", "fail": "ProcessingFailed"}.get(record.data_as_text, "Ok")
        response.add_record(
            record.build_data_transformation_response(
                result, base64_from_str(record.data_as_text.replace("tea", "jam"))
            )
        )
    return json.dumps(response.asdict()).encode()


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        event = self.rfile.read(int(self.headers["Content-Length"]))
        if self.headers["Authorization"] != "Bearer sesame":
            self.send_error(401)
            return
        body = (
            with_powertools(event)
            if self.path == "/python"
            else subprocess.check_output(PROGRAMS[self.path], input=event)
        )
        self.send_response(200)
        self.end_headers()
        self.wfile.write(body)


ThreadingHTTPServer((sys.argv[1], int(sys.argv[2])), Handler).serve_forever()
