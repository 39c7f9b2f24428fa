id: f51-pattern-waits
title: A match waits until an earlier partial match expires, and then belongs to that window
dialect: Flink
input:
  records:
    - {at: '2024-05-06 12:00:00.000', data: '{"k": "a", "n": 1, "ts": "2024-05-06 10:00:10"}'}
    - {at: '2024-05-06 12:00:00.001', data: '{"k": "a", "n": 2, "ts": "2024-05-06 10:00:20"}'}
    - {at: '2024-05-06 12:00:00.002', data: '{"k": "a", "n": 2, "ts": "2024-05-06 10:00:30"}'}
  clock: '2024-05-07 12:00:00.000'
sql: |
  CREATE TABLE events (k STRING, n INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '5' SECOND)
    WITH ('connector' = 'kinesis', 'stream' = 'events', 'format' = 'json');
  CREATE TABLE OUT1 (w TIMESTAMP(3), total INT);
  INSERT INTO OUT1 WITH pairs AS (SELECT * FROM events MATCH_RECOGNIZE (ORDER BY ts
    MEASURES MATCH_ROWTIME() AS found, A.n AS n PATTERN (A X*? B) WITHIN INTERVAL '1' MINUTE DEFINE B AS B.n = A.n))
    SELECT window_start, SUM(n) FROM TABLE(TUMBLE(TABLE pairs, DESCRIPTOR(found), INTERVAL '1' MINUTE))
    GROUP BY window_start, window_end;
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {w: '2024-05-06 10:01:00.000', total: 2}
