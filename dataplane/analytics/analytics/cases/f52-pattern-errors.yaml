id: f52-pattern-errors
title: A calculation in a pattern fails only for the rows of its variable, and ends only its own match
dialect: Flink
input:
  records:
    - {at: '2024-05-06 12:00:00.000', data: '{"k": "a", "n": 0, "ts": "2024-05-06 10:00:01"}'}
    - {at: '2024-05-06 12:00:00.001', data: '{"k": "a", "n": 1, "ts": "2024-05-06 10:00:02"}'}
    - {at: '2024-05-06 12:00:00.002', data: '{"k": "a", "n": 0, "ts": "2024-05-06 10:00:03"}'}
    - {at: '2024-05-06 12:00:00.003', data: '{"k": "a", "n": 5, "ts": "2024-05-06 10:00:04"}'}
  clock: '2024-05-07 12:00:00.000'
sql: |
  CREATE TABLE events (k STRING, n INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '5' SECOND)
    WITH ('connector' = 'kinesis', 'stream' = 'events', 'format' = 'json');
  CREATE TABLE OUT1 (share INT);
  INSERT INTO OUT1 SELECT * FROM events MATCH_RECOGNIZE (ORDER BY ts
    MEASURES SUM(100 / B.n) AS share PATTERN (A B) DEFINE A AS n = 0, B AS 8 / (n - 1) > 0);
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {share: 20}
  errors:
    - {pump: OUT1, rowtime: '2024-05-06 10:00:02.000'}
