"""Tests `leat get consumers`, `leat seek` and the metrics of lags, with leases like the KCL's: lag.py PART..."""

import os
import re
import subprocess
import sys
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import boto3

from e2e.clients.streams.consumers import kinesis, wait

ENDPOINT = os.environ["AWS_ENDPOINT_URL_KINESIS"]
METRICS = os.environ.get("LEAT_METRICS_URL", f"{ENDPOINT}/metrics")
SHARD = "shardId-000000000000"
WAITER = {"Delay": 1, "MaxAttempts": 180}
dynamodb = boto3.client("dynamodb")


def leat(*args: str, fails: bool = False) -> str:
    done = subprocess.run([os.environ["LEAT_PROGRAM"], *args, "--endpoint", ENDPOINT], capture_output=True, text=True)
    assert done.returncode == fails, done
    return re.sub(" +", " ", done.stderr if fails else done.stdout)


def rows(consumer: str) -> list[str]:
    """The shards of a consumer, without the lag if that is in seconds."""
    return re.sub(r" \d+s ", " ", leat("get", "consumers", consumer)).splitlines()[1:]


def create_stream(name: str) -> str:
    kinesis.create_stream(StreamName=name, ShardCount=1)
    kinesis.get_waiter("stream_exists").wait(StreamName=name, WaiterConfig=WAITER)
    return str(kinesis.describe_stream(StreamName=name)["StreamDescription"]["StreamARN"])


def put(stream: str, count: int) -> list[str]:
    stored = kinesis.put_records(StreamName=stream, Records=[{"PartitionKey": "k", "Data": b"x"}] * count)
    return [record["SequenceNumber"] for record in stored["Records"]]


def create_table(name: str, key: str = "leaseKey") -> str:
    created = dynamodb.create_table(
        TableName=name,
        KeySchema=[{"AttributeName": key, "KeyType": "HASH"}],
        AttributeDefinitions=[{"AttributeName": key, "AttributeType": "S"}],
        BillingMode="PAY_PER_REQUEST",
    )
    dynamodb.get_waiter("table_exists").wait(TableName=name, WaiterConfig=WAITER)
    return str(created["TableDescription"]["TableArn"])


def put_lease(table: str, checkpoint: str, counter: int = 1, **more: str) -> None:
    texts = {"leaseKey": SHARD, "checkpoint": checkpoint} | more
    item = {name: {"S": text} for name, text in texts.items()}
    dynamodb.put_item(TableName=table, Item=item | {"leaseCounter": {"N": str(counter)}})


def create_twins() -> tuple[str, str, str]:
    """Two streams whose first records have the same sequence number, and this number."""
    for attempt in range(20):
        names = f"a{attempt}", f"b{attempt}"
        with ThreadPoolExecutor() as threads:
            list(threads.map(create_stream, names))
            first, second = threads.map(put, names, [1, 1])
        if first == second:
            return *names, first[0]
    raise AssertionError("no two streams were created within a second")


def identify() -> None:
    create_table("other", "id")
    assert leat("get", "consumers") == ""
    assert "not one of the KCL" in leat("seek", "other", "--to=now", fails=True)
    arn, (a, b, number) = create_table("twins"), create_twins()
    assert "no leases yet" in leat("seek", "twins", "--to=now", fails=True)
    for checkpoint, doubt in [("LATEST", "no checkpoint shows the stream"), (number, "fit several streams")]:
        put_lease("twins", checkpoint)
        assert doubt in leat("get") and doubt in leat("seek", "twins", "--to=now", "--yes", fails=True)
    time.sleep(1)
    create_stream("third")
    assert "does not read this stream" in leat("seek", "twins", "--to=now", "--stream=third", fails=True)
    dynamodb.tag_resource(ResourceArn=arn, Tags=[{"Key": "leat.dev/stream", "Value": a}])
    assert rows("twins") == [f"{a} {SHARD} - 0 -"]
    dynamodb.untag_resource(ResourceArn=arn, TagKeys=["leat.dev/stream"])

    put(a, 9)
    time.sleep(1)
    put_lease("twins", put(b, 4)[0], pendingCheckpoint=number)
    assert "does not read this stream" in leat("seek", "twins", "--to=now", "--stream", a, fails=True)
    assert "in the future" in leat("seek", "twins", "--to=2999-01-01T00:00:00Z", fails=True)
    assert "add --yes" in leat("seek", "twins", "--to=now", fails=True)
    assert f"{b} 3 5" in leat("seek", "twins", "--to=oldest", "--dry-run", "--yes")
    assert rows("twins") == [f"{b} {SHARD} - 3 -"]
    for to, unread in [("oldest", 5), ("now", 0), ("1h", 5)]:
        leat("seek", "twins", "--to", to, "--yes")
        assert rows("twins") == [f"{b} {SHARD} - {unread} -"]
    [lease] = dynamodb.scan(TableName="twins")["Items"]
    assert lease["leaseCounter"] == {"N": "4"} and "pendingCheckpoint" not in lease, lease


def several_streams() -> None:
    create_table("several")
    for stream in ("east", "west"):
        account = create_stream(stream).split(":")[4]
        put_lease("several", put(stream, 3)[0], leaseKey=f"{account}:{stream}:17:{SHARD}")
    put_lease("several", "LATEST", leaseKey=f"{account}:gone:17:{SHARD}")
    outdated = {"leaseKey": {"S": f"{account}:west:9:{SHARD}"}}
    put_lease("several", "TRIM_HORIZON", leaseKey=outdated["leaseKey"]["S"])
    kinesis.split_shard(StreamName="west", ShardToSplit=SHARD, NewStartingHashKey="9")
    put("west", 5)
    assert re.search(r"several west 0 \d+s 7 -\nseveral - - - - stream gone does not exist", leat("get", "consumers"))
    assert "stream gone does not exist" in leat("seek", "several", "--to=now", "--yes", fails=True)
    leat("seek", "several", "--to=now", "--stream=west", "--yes")
    children = [f"shardId-{number:012}" for number in (1, 2)]
    assert rows("several")[:-1] == [f"east {SHARD} - 2 -", *(f"west {child} - 0 -" for child in children)]
    key = {"leaseKey": {"S": f"{account}:west:17:{children[0]}"}}
    lease = dynamodb.get_item(TableName="several", Key=key)["Item"]
    wanted = {
        "streamName": {"S": f"{account}:west:17"},
        "shardId": {"S": children[0]},
        "parentShardId": {"SS": [SHARD]},
    }
    assert lease | wanted == lease, lease
    assert dynamodb.get_item(TableName="several", Key=outdated)["Item"]["leaseCounter"] == {"N": "1"}


def fan_out() -> None:
    stream = create_stream("views")
    arn = kinesis.register_stream_consumer(StreamARN=stream, ConsumerName="live")["Consumer"]["ConsumerARN"]
    put("views", 3)
    wait(10, "the consumer", lambda: "views/live views 0 - - 1 of 1 shards: no position" in leat("get", "consumers"))
    events = kinesis.subscribe_to_shard(ConsumerARN=arn, ShardId=SHARD, StartingPosition={"Type": "TRIM_HORIZON"})
    assert len(next(iter(events["EventStream"]))["SubscribeToShardEvent"]["Records"]) == 3
    events["EventStream"].close()
    # The server can send some more records before it notices the end of the connection.
    wait(30, "a lag", lambda: put("views", 1) and re.search(r" [1-9]\d* -$", rows("views/live")[0]))
    # Each command connects anew, to any gateway.
    wait(30, "the same lag everywhere", lambda: len({rows("views/live")[0] for _ in range(10)}) == 1)
    _, _, worker, unread, _ = rows("views/live")[0].split()
    put("views", 10)
    assert re.fullmatch(r"[\d.]+", worker) and rows("views/live") == [f"views {SHARD} {worker} {int(unread) + 10} -"]
    assert "not found" in leat("get", "consumers", "views/other", fails=True)


def billing() -> None:
    create_stream("orders")
    create_table("billing")
    put_lease("billing", put("orders", 5)[0], leaseOwner="w1")


def replay() -> None:
    create_table("replay")
    put_lease("replay", "LATEST")
    create_stream("wrong")
    for stream in ("wrong", "orders"):
        leat("seek", "replay", "--to=oldest", "--stream", stream, "--yes")


def expired() -> None:
    put("orders", 1)
    assert rows("billing") == [f"orders {SHARD} w1 1 4 records expired unread"], rows("billing")
    assert rows("replay") == [f"orders {SHARD} - 1 5 records expired unread"], rows("replay")


def running() -> None:
    billing()
    [number], counter = put("orders", 1), 1
    with ThreadPoolExecutor() as threads:
        refusal = threads.submit(leat, "seek", "billing", "--to=oldest", "--yes", fails=True)
        while not refusal.done():
            put_lease("billing", number, counter := counter + 1, leaseOwner="w1")
            time.sleep(3.3)
    assert 'worker "w1" has just changed a lease' in refusal.result()
    assert rows("billing") == [f"orders {SHARD} w1 0 -"]
    leat("seek", "billing", "--to=oldest", "--yes")
    assert rows("billing") == [f"orders {SHARD} - 6 -"]


def metrics() -> None:
    def scrape() -> str:
        text = urllib.request.urlopen(METRICS).read().decode()
        return re.sub(r'account="\d+",type="kcl",consumer="billing",stream="orders"', "BILLING", text)

    put_lease("billing", put("orders", 3)[0], leaseOwner='w"} 1\n\x1b')
    assert rows("billing") == [rf'orders {SHARD} w"}} 1\n\u{{1b}} 2 -']
    wanted = [
        "leat_consumer_lag_records{BILLING} 2\n",
        "leat_consumer_lag_incomplete{BILLING} 0\n",
        f'leat_consumer_shard_lag_records{{BILLING,shard="{SHARD}",worker="w\\"}} 1\\n\x1b"}} 2\n',
    ]
    wait(60, "the metrics", lambda: all(line in scrape() for line in wanted), scrape)
    wait(60, "a growing lag", lambda: re.search(r"leat_consumer_lag_seconds{BILLING} [1-9]", scrape()))
    dynamodb.delete_table(TableName="billing")
    wait(60, "the end of the metrics", lambda: "BILLING" not in scrape())


if __name__ == "__main__":
    for part in sys.argv[1:]:
        globals()[part]()
