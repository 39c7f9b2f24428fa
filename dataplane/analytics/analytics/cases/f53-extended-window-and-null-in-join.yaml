id: f53-extended-window-and-null-in-join
title: A window has the partitions of the window that it extends, and a join can test for NULL
dialect: Flink
input:
  records:
    - {at: '2024-05-06 12:00:00.000', data: '{"k": "a", "n": 1, "ts": "2024-05-06 10:00:01"}'}
    - {at: '2024-05-06 12:00:00.001', data: '{"k": "b", "n": 2, "ts": "2024-05-06 10:00:02"}'}
    - {at: '2024-05-06 12:00:00.002', data: '{"k": "a", "ts": "2024-05-06 10:00:03"}'}
  clock: '2024-05-07 12:00:00.000'
sql: |
  CREATE TABLE events (k STRING, n INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '5' SECOND)
    WITH ('connector' = 'kinesis', 'stream' = 'events', 'format' = 'json');
  CREATE TABLE OUT1 (total INT);
  INSERT INTO OUT1 SELECT SUM(n) OVER (w ORDER BY ts) FROM events WINDOW w AS (PARTITION BY k);
  CREATE TABLE OUT2 (k STRING);
  INSERT INTO OUT2 SELECT b.k FROM events a JOIN events b ON a.ts = b.ts AND a.n IS NULL;
expected:
  streams:
    OUT1:
      order: exact
      rows: [{total: 1}, {total: 2}, {total: 1}]
    OUT2:
      order: exact
      rows: [{k: a}]
