id: f16-windows-of-windows
title: The time of a window is that of its results
dialect: Flink
input:
  records:
    - {at: '2024-05-06 12:00:00.000', stream: clicks, data: '{"id": 1, "user": "ada", "page": "/", "amount": 1.5, "ts": "2024-05-06 10:00:05.000"}'}
    - {at: '2024-05-06 12:00:00.001', stream: clicks, data: '{"id": 2, "user": "bob", "page": "/", "amount": 2.0, "ts": "2024-05-06 10:00:07.500"}'}
    - {at: '2024-05-06 12:00:00.002', stream: clicks, data: '{"id": 3, "user": "ada", "page": "/buy", "amount": 10.25, "ts": "2024-05-06 10:00:06.000"}'}
    - {at: '2024-05-06 12:00:00.003', stream: clicks, data: '{"id": 4, "user": "ada", "page": "/", "amount": null, "ts": "2024-05-06 10:00:59.999"}'}
    - {at: '2024-05-06 12:00:00.004', stream: clicks, data: '{"id": 5, "user": "bob", "page": "/buy", "amount": 4.0, "ts": "2024-05-06 10:01:00.000"}'}
    - {at: '2024-05-06 12:00:00.005', stream: clicks, data: '{"id": 6, "user": "cyd", "page": "/", "amount": 0.5, "ts": "2024-05-06 10:01:30.000"}'}
    - {at: '2024-05-06 12:00:00.006', stream: clicks, data: '{"id": 7, "user": "ada", "page": "/buy", "amount": 3.0, "ts": "2024-05-06 10:01:30.000"}'}
    - {at: '2024-05-06 12:00:00.007', stream: clicks, data: '{"id": 8, "user": "bob", "page": "/", "amount": 7.75, "ts": "2024-05-06 10:02:10.000"}'}
    - {at: '2024-05-06 12:00:00.008', stream: clicks, data: '{"id": 9, "user": "ada", "page": "/", "amount": 1.0, "ts": "2024-05-06 10:05:00.000"}'}
  clock: '2024-05-07 12:00:00.000'
sql: |
  CREATE TABLE clicks (
    id INT, `user` STRING, page STRING, amount DECIMAL(9, 2), ts TIMESTAMP(3),
    WATERMARK FOR ts AS ts - INTERVAL '5' SECOND
  ) WITH ('connector' = 'kinesis', 'stream' = 'clicks', 'format' = 'json');
  CREATE VIEW minutes AS SELECT `user`, window_time AS seen, SUM(amount) AS total FROM TABLE(TUMBLE(TABLE clicks, DESCRIPTOR(ts), INTERVAL '1' MINUTE)) GROUP BY `user`, window_start, window_end, window_time;
  CREATE TABLE OUT1 (w TIMESTAMP(3), e TIMESTAMP(3), total DECIMAL(12, 2), n BIGINT);
  INSERT INTO OUT1
    SELECT window_start, window_end, SUM(total), COUNT(*)
      FROM TABLE(TUMBLE(TABLE minutes, DESCRIPTOR(seen), INTERVAL '5' MINUTE)) GROUP BY window_start, window_end;
expected:
  streams:
    OUT1:
      order: any
      rows:
        - {w: '2024-05-06 10:00:00.000', e: '2024-05-06 10:05:00.000', total: 29.00, n: 6}
        - {w: '2024-05-06 10:05:00.000', e: '2024-05-06 10:10:00.000', total: 1.00, n: 1}
