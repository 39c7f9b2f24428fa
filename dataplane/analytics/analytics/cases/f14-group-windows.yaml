id: f14-group-windows
title: The older functions in GROUP BY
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
  CREATE TABLE OUT1 (page STRING, w TIMESTAMP(3), e TIMESTAMP(3), n BIGINT);
  INSERT INTO OUT1
    SELECT page, TUMBLE_START(ts, INTERVAL '2' MINUTE), TUMBLE_END(ts, INTERVAL '2' MINUTE), COUNT(*) FROM clicks
      WHERE amount IS NOT NULL GROUP BY page, TUMBLE(ts, INTERVAL '2' MINUTE);
  CREATE TABLE OUT2 (`user` STRING, w TIMESTAMP(3), e TIMESTAMP(3), n BIGINT);
  INSERT INTO OUT2
    SELECT `user`, SESSION_START(ts, INTERVAL '50' SECOND), SESSION_END(ts, INTERVAL '50' SECOND), COUNT(*)
      FROM clicks GROUP BY SESSION(ts, INTERVAL '50' SECOND), `user`;
expected:
  streams:
    OUT1:
      order: any
      rows:
        - {page: '/', w: '2024-05-06 10:00:00.000', e: '2024-05-06 10:02:00.000', n: 3}
        - {page: '/buy', w: '2024-05-06 10:00:00.000', e: '2024-05-06 10:02:00.000', n: 3}
        - {page: '/', w: '2024-05-06 10:02:00.000', e: '2024-05-06 10:04:00.000', n: 1}
        - {page: '/', w: '2024-05-06 10:04:00.000', e: '2024-05-06 10:06:00.000', n: 1}
    OUT2:
      order: any
      rows:
        - {user: 'ada', w: '2024-05-06 10:00:05.000', e: '2024-05-06 10:00:56.000', n: 2}
        - {user: 'bob', w: '2024-05-06 10:00:07.500', e: '2024-05-06 10:00:57.500', n: 1}
        - {user: 'bob', w: '2024-05-06 10:01:00.000', e: '2024-05-06 10:01:50.000', n: 1}
        - {user: 'ada', w: '2024-05-06 10:00:59.999', e: '2024-05-06 10:02:20.000', n: 2}
        - {user: 'cyd', w: '2024-05-06 10:01:30.000', e: '2024-05-06 10:02:20.000', n: 1}
        - {user: 'bob', w: '2024-05-06 10:02:10.000', e: '2024-05-06 10:03:00.000', n: 1}
        - {user: 'ada', w: '2024-05-06 10:05:00.000', e: '2024-05-06 10:05:50.000', n: 1}
