id: f13-session
title: A session ends after a gap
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
    - {at: '2024-05-06 12:00:00.009', stream: clicks, data: '{"id": 20, "user": "eve", "page": "/", "amount": 1, "ts": "2024-05-06 10:05:10.000"}'}
    - {at: '2024-05-06 12:00:00.010', stream: clicks, data: '{"id": 21, "user": "eve", "page": "/", "amount": 1, "ts": "2024-05-06 10:06:10.000"}'}
    - {at: '2024-05-06 12:00:00.011', stream: clicks, data: '{"id": 22, "user": "eve", "page": "/a", "amount": 1, "ts": "2024-05-06 10:07:10.001"}'}
    - {at: '2024-05-06 12:00:00.012', stream: clicks, data: '{"id": 23, "user": "fay", "page": "/", "amount": 1, "ts": "2024-05-06 10:07:20.000"}'}
    - {at: '2024-05-06 12:00:00.013', stream: clicks, data: '{"id": 24, "user": "fay", "page": "/b", "amount": 1, "ts": "2024-05-06 10:09:00.000"}'}
    - {at: '2024-05-06 12:00:00.014', stream: clicks, data: '{"id": 25, "user": "fay", "page": "/c", "amount": 1, "ts": "2024-05-06 10:08:58.000"}'}
  clock: '2024-05-07 12:00:00.000'
sql: |
  CREATE TABLE clicks (
    id INT, `user` STRING, page STRING, amount DECIMAL(9, 2), ts TIMESTAMP(3),
    WATERMARK FOR ts AS ts - INTERVAL '5' SECOND
  ) WITH ('connector' = 'kinesis', 'stream' = 'clicks', 'format' = 'json');
  CREATE TABLE OUT1 (`user` STRING, w TIMESTAMP(3), e TIMESTAMP(3), n BIGINT, pages BIGINT);
  INSERT INTO OUT1
    SELECT `user`, window_start, window_end, COUNT(*), COUNT(DISTINCT page)
      FROM TABLE(SESSION(TABLE clicks PARTITION BY `user`, DESCRIPTOR(ts), INTERVAL '1' MINUTE))
      GROUP BY `user`, window_start, window_end;
expected:
  streams:
    OUT1:
      order: any
      rows:
        - {user: 'bob', w: '2024-05-06 10:00:07.500', e: '2024-05-06 10:02:00.000', n: 2, pages: 2}
        - {user: 'ada', w: '2024-05-06 10:00:05.000', e: '2024-05-06 10:02:30.000', n: 4, pages: 2}
        - {user: 'cyd', w: '2024-05-06 10:01:30.000', e: '2024-05-06 10:02:30.000', n: 1, pages: 1}
        - {user: 'bob', w: '2024-05-06 10:02:10.000', e: '2024-05-06 10:03:10.000', n: 1, pages: 1}
        - {user: 'ada', w: '2024-05-06 10:05:00.000', e: '2024-05-06 10:06:00.000', n: 1, pages: 1}
        - {user: 'eve', w: '2024-05-06 10:05:10.000', e: '2024-05-06 10:07:10.000', n: 2, pages: 1}
        - {user: 'eve', w: '2024-05-06 10:07:10.001', e: '2024-05-06 10:08:10.001', n: 1, pages: 1}
        - {user: 'fay', w: '2024-05-06 10:07:20.000', e: '2024-05-06 10:08:20.000', n: 1, pages: 1}
        - {user: 'fay', w: '2024-05-06 10:08:58.000', e: '2024-05-06 10:10:00.000', n: 2, pages: 2}
