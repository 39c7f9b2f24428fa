id: f15-aggregates
title: Aggregate functions with DISTINCT and FILTER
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
    - {at: '2024-05-06 12:00:00.009', stream: clicks, data: '{"id": 26, "user": "ada", "page": "/", "amount": 1.5, "ts": "2024-05-06 10:04:00.000"}'}
  clock: '2024-05-07 12:00:00.000'
sql: |
  CREATE TABLE clicks (
    id INT, `user` STRING, page STRING, amount DECIMAL(9, 2), ts TIMESTAMP(3),
    WATERMARK FOR ts AS ts - INTERVAL '5' SECOND
  ) WITH ('connector' = 'kinesis', 'stream' = 'clicks', 'format' = 'json');
  CREATE TABLE OUT1 (w TIMESTAMP(3), n BIGINT, s DECIMAL(12, 2), a DECIMAL(20, 6), u BIGINT, p BIGINT, m INT, d DOUBLE, f STRING, l STRING, x DECIMAL(12, 2), i INT, v DOUBLE);
  INSERT INTO OUT1
   
      SELECT window_start, COUNT(amount), SUM(DISTINCT amount), AVG(amount), COUNT(DISTINCT `user`), COUNT(*) FILTER (WHERE page = '/'), MIN(id), STDDEV_POP(CAST(id AS DOUBLE)), FIRST_VALUE(`user`), LAST_VALUE(page), SUM(amount) FILTER (WHERE `user` = 'ada'), AVG(id), VAR_SAMP(CAST(id AS DOUBLE))
      FROM TABLE(TUMBLE(TABLE clicks, DESCRIPTOR(ts), INTERVAL '5' MINUTE)) GROUP BY window_start, window_end;
expected:
  streams:
    OUT1:
      order: any
      rows:
        - {w: '2024-05-06 10:00:00.000', n: 8, s: 29.00, a: 3.812500, u: 3, p: 6, m: 1, d: 7.09372875533883, f: 'ada', l: '/', x: 16.25, i: 6, v: 56.611111111111114}
        - {w: '2024-05-06 10:05:00.000', n: 1, s: 1.00, a: 1.000000, u: 1, p: 1, m: 9, d: 0.0, f: 'ada', l: '/', x: 1.00, i: 9, v: null}
