"""Checks that a range of producer time has all its fragments, in whatever order they were uploaded.

video_producer_times.py ENDPOINT
"""

import random
import sys
import time

from e2e.clients.video.video_client import client, put_media
from e2e.clients.video.video_samples import encode, h264, pictures

SECONDS = 50


def main(endpoint: str) -> None:
    archive, start = client("kinesis-video-archived-media", endpoint), int(time.time()) - 3600
    media, numbers = encode(pictures("64x48", seconds=SECONDS), h264(25)).body(), random.Random(0)
    uploaded: list[int] = []
    # Each upload adds to an index of which the server has seen a part.
    for first in (400, 0, 50, 900, 20, 450, 700, 100):
        put_media(endpoint, "gate", [media], start + first)
        uploaded += range(first, first + SECONDS)
        for low in (first + SECONDS - 1, *numbers.choices(uploaded, k=4), numbers.randrange(1000)):
            high = low + numbers.choice((0, 5, 200))
            times = {"StartTimestamp": start + low, "EndTimestamp": start + high + 0.5}
            pages = archive.get_paginator("list_fragments").paginate(
                StreamName="gate",
                FragmentSelector={"FragmentSelectorType": "PRODUCER_TIMESTAMP", "TimestampRange": times},
                PaginationConfig={"PageSize": 40},
            )
            found = [round(it["ProducerTimestamp"].timestamp()) - start for page in pages for it in page["Fragments"]]
            assert found == [it for it in uploaded if low <= it <= high], (low, high, found)


main(sys.argv[1])
