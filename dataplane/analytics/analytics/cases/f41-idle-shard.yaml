id: f41-idle-shard
title: A shard without records does not hold back the others
dialect: Flink
input:
  records:
    - {at: '2024-05-06 12:00:00.000', shard: a, data: '{"id": 1, "ts": "2024-05-06 10:00:30.000"}'}
    - {at: '2024-05-06 12:00:01.000', shard: b, data: '{"id": 2, "ts": "2024-05-06 10:00:10.000"}'}
    - {at: '2024-05-06 12:00:02.000', shard: a, data: '{"id": 3, "ts": "2024-05-06 10:01:30.000"}'}
    - {at: '2024-05-06 12:00:03.000', shard: b, data: '{"id": 4, "ts": "2024-05-06 10:00:50.000"}'}
    - {at: '2024-05-06 12:00:09.000', shard: a, data: '{"id": 5, "ts": "2024-05-06 10:01:40.000"}'}
    - {at: '2024-05-06 12:00:10.000', shard: b, data: '{"id": 6, "ts": "2024-05-06 10:00:55.000"}'}
  clock: '2024-05-06 12:00:11.000'
sql: |
  CREATE TABLE events (
    id INT, ts TIMESTAMP(3), shard STRING METADATA FROM 'shard-id' VIRTUAL, WATERMARK FOR ts AS ts
  ) WITH ('connector' = 'kinesis', 'stream' = 'events');
  CREATE TABLE counts (w TIMESTAMP(3), n BIGINT, shards BIGINT);
  INSERT INTO counts SELECT window_start, COUNT(*), COUNT(DISTINCT shard)
    FROM TABLE(TUMBLE(TABLE events, DESCRIPTOR(ts), INTERVAL '1' MINUTE)) GROUP BY window_start, window_end;
expected:
  streams:
    counts:
      order: exact
      rows:
        - {w: '2024-05-06 10:00:00.000', n: 3, shards: 2}
  errors:
    - {pump: counts, late: '{"id":6,"ts":"2024-05-06 10:00:55.000","shard":"b"}'}
why: >
  Row 4 is older than the newest row of the other shard, and counts. After five seconds without records of the shard b,
  the other one alone moves the watermark, and row 6 is late.
