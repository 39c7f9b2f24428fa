id: f50-pattern
title: A pattern follows the event time and the second sort key within each partition
dialect: Flink
input:
  records:
    - {at: '2024-05-06 12:00:00.000', data: '{"k": "a", "n": 1, "ts": "2024-05-06 10:00:01"}'}
    - {at: '2024-05-06 12:00:00.001', data: '{"k": "b", "n": 1, "ts": "2024-05-06 10:00:01"}'}
    - {at: '2024-05-06 12:00:00.002', data: '{"k": "a", "n": 9, "ts": "2024-05-06 10:00:04"}'}
    - {at: '2024-05-06 12:00:00.003', data: '{"k": "a", "n": 3, "ts": "2024-05-06 10:00:03"}'}
    - {at: '2024-05-06 12:00:00.004', data: '{"k": "a", "n": 2, "ts": "2024-05-06 10:00:03"}'}
    - {at: '2024-05-06 12:00:00.005', data: '{"k": "b", "n": 2, "ts": "2024-05-06 10:00:05"}'}
    - {at: '2024-05-06 12:00:00.006', data: '{"k": "b", "n": 9, "ts": "2024-05-06 10:01:01"}'}
  clock: '2024-05-07 12:00:00.000'
sql: |
  CREATE TABLE events (k STRING, n INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '5' SECOND)
    WITH ('connector' = 'kinesis', 'stream' = 'events', 'format' = 'json');
  CREATE TABLE OUT1 (k STRING, low BIGINT, second_n INT, total INT);
  INSERT INTO OUT1 SELECT * FROM events MATCH_RECOGNIZE (PARTITION BY k ORDER BY ts, n
    MEASURES COUNT(L.n) AS low, FIRST(L.n, 1) AS second_n, SUM(n) AS total AFTER MATCH SKIP PAST LAST ROW
    PATTERN (L+ H) WITHIN INTERVAL '1' MINUTE DEFINE L AS n < 5, H AS H.n > SUM(L.n));
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {k: a, low: 3, second_n: 2, total: 15}
        - {k: b, low: 1, second_n: null, total: 11}
