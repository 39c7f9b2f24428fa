"""A Lambda handler with planted failures. It appends the number of each processed order to the file "shipped"."""

import os
import time
from pathlib import Path
from typing import Any

from aws_lambda_powertools.utilities.batch import BatchProcessor, EventType, process_partial_response
from aws_lambda_powertools.utilities.data_classes.kinesis_stream_event import KinesisStreamRecord

processor = BatchProcessor(event_type=EventType.KinesisDataStreams)


def is_first_time(number: int) -> bool:
    mark = Path(f"failed-{number}")
    is_first = not mark.exists()
    mark.touch()
    return is_first


def handler(event: dict[str, Any], context: object) -> object:
    # Powertools continues after a failed record, so the handler holds back the later records of its key.
    failed_keys, faults = set(), set()

    def ship(record: KinesisStreamRecord) -> None:
        order, key = record.kinesis.data_as_json(), record.kinesis.partition_key
        fault = order["fault"] if order["fault"] and (order["always"] or is_first_time(order["number"])) else None
        faults.add(fault)
        if fault == "exit":
            os._exit(1)
        if fault == "timeout":
            time.sleep(60)
        if fault or key in failed_keys:
            failed_keys.add(key)
            raise ValueError(order)
        shipped.write(b"%07d\n" % order["number"])

    with open("shipped", "ab", buffering=0) as shipped:
        response = process_partial_response(event=event, record_handler=ship, processor=processor, context=context)
    if "exception" in faults:
        raise RuntimeError("planted")
    return response
