"""Writes to a stream and a delivery stream with boto3's own retries, and prints each record with its number."""

import os

import boto3

NAME = "retries"

kinesis, firehose = boto3.client("kinesis"), boto3.client("firehose")
calls = [[f"{call // 4}.{at}" for at in range(5 if call % 2 else 1)] for call in range(int(os.environ["CALLS"]))]
for texts in calls:
    records = [{"PartitionKey": text, "Data": text} for text in texts]
    if len(records) == 1:
        results = [kinesis.put_record(StreamName=NAME, **records[0])]
    else:
        results = kinesis.put_records(StreamName=NAME, Records=records)["Records"]
    for result, text in zip(results, texts, strict=True):
        print(result["SequenceNumber"], text)
for texts in calls:
    records = [{"Data": f"{text}\n"} for text in texts]
    if len(records) == 1:
        firehose.put_record(DeliveryStreamName=NAME, Record=records[0])
    else:
        assert firehose.put_record_batch(DeliveryStreamName=NAME, Records=records)["FailedPutCount"] == 0
