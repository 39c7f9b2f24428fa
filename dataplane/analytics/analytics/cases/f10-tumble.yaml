id: f10-tumble
title: A tumbling window ends when the watermark passes it
dialect: Flink
input:
  records:
    - {at: '2024-05-06 12:00:00.000', stream: clicks, data: '{"id": 1, "user": "ada", "page": "/", "amount": 1.5, "ts": "2024-05-06 10:00:05.000"}'}
    - {at: '2024-05-06 12:00:00.001', stream: clicks, data: '{"id": 2, "user": "bob", "page": "/", "amount": 2.0, "ts": "2024-05-06 10:00:07.500"}'}
    - {at: '2024-05-06 12:00:00.002', stream: clicks, data: '{"id": 3, "user": "ada", "page": "/buy", "amount": 10.25, "ts": "2024-05-06 10:00:06.000"}'}
    - {at: '2024-05-06 12:00:00.003', stream: clicks, data: '{"id": 4, "user": "ada", "page": "/", "amount": null, "ts": "2024-05-06 10:00:59.999"}'}
    - {at: '2024-05-06 12:00:00.004', stream: clicks, data: '{"id": 5, "user": "bob", "page": "/buy", "amount": 4.0, "ts": "2024-05-06 10:01:00.000"}'}
    - {at: '2024-05-06 12:00:00.005', stream: clicks, data: '{"id": 10, "user": "ada", "page": "/", "amount": 1.0, "ts": "2024-05-06 10:00:58.000"}'}
    - {at: '2024-05-06 12:00:00.006', stream: clicks, data: '{"id": 11, "user": "bob", "page": "/", "amount": 1.0, "ts": "2024-05-06 10:01:50.000"}'}
    - {at: '2024-05-06 12:00:00.007', stream: clicks, data: '{"id": 12, "user": "ada", "page": "/late", "amount": 100.0, "ts": "2024-05-06 10:00:10.000"}'}
    - {at: '2024-05-06 12:00:00.008', stream: clicks, data: '{"id": 13, "user": "ada", "page": "/", "amount": 5.0, "ts": "2024-05-06 10:01:44.000"}'}
    - {at: '2024-05-06 12:00:00.009', stream: clicks, data: '{"id": 8, "user": "bob", "page": "/", "amount": 7.75, "ts": "2024-05-06 10:02:10.000"}'}
    - {at: '2024-05-06 12:00:00.010', stream: clicks, data: '{"id": 9, "user": "ada", "page": "/", "amount": 1.0, "ts": "2024-05-06 10:05:00.000"}'}
  clock: '2024-05-07 12:00:00.000'
sql: |
  CREATE TABLE clicks (
    id INT, `user` STRING, page STRING, amount DECIMAL(9, 2), ts TIMESTAMP(3),
    WATERMARK FOR ts AS ts - INTERVAL '5' SECOND
  ) WITH ('connector' = 'kinesis', 'stream' = 'clicks', 'format' = 'json');
  CREATE TABLE OUT1 (page STRING, w TIMESTAMP(3), e TIMESTAMP(3), n BIGINT, total DECIMAL(12, 2));
  INSERT INTO OUT1
    SELECT page, window_start, window_end, COUNT(*), SUM(amount)
      FROM TABLE(TUMBLE(TABLE clicks, DESCRIPTOR(ts), INTERVAL '1' MINUTE))
      GROUP BY page, window_start, window_end;
expected:
  streams:
    OUT1:
      order: any
      rows:
        - {page: '/', w: '2024-05-06 10:00:00.000', e: '2024-05-06 10:01:00.000', n: 4, total: 4.50}
        - {page: '/buy', w: '2024-05-06 10:00:00.000', e: '2024-05-06 10:01:00.000', n: 1, total: 10.25}
        - {page: '/buy', w: '2024-05-06 10:01:00.000', e: '2024-05-06 10:02:00.000', n: 1, total: 4.00}
        - {page: '/', w: '2024-05-06 10:01:00.000', e: '2024-05-06 10:02:00.000', n: 2, total: 6.00}
        - {page: '/', w: '2024-05-06 10:02:00.000', e: '2024-05-06 10:03:00.000', n: 1, total: 7.75}
        - {page: '/', w: '2024-05-06 10:05:00.000', e: '2024-05-06 10:06:00.000', n: 1, total: 1.00}
  errors:
    - {pump: OUT1, rowtime: '2024-05-06 10:01:45.001', late: '{"id":12,"user":"ada","page":"/late","amount":100.00,"ts":"2024-05-06 10:00:10.000"}'}
why: Row 10 is older than the watermark's time of its neighbours, but its window is open. Row 12 comes after its window.
