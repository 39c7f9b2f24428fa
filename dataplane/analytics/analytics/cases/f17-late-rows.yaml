id: f17-late-rows
title: Late rows count as long as their window is open
dialect: Flink
input:
  records:
    - {at: '2024-05-06 12:00:00.000', stream: clicks, data: '{"id": 1, "user": "ada", "page": "/", "amount": 1, "ts": "2024-05-06 10:00:10.000"}'}
    - {at: '2024-05-06 12:00:00.001', stream: clicks, data: '{"id": 2, "user": "ada", "page": "/", "amount": 1, "ts": "2024-05-06 10:00:40.000"}'}
    - {at: '2024-05-06 12:00:00.002', stream: clicks, data: '{"id": 3, "user": "ada", "page": "/", "amount": 1, "ts": "2024-05-06 10:01:20.000"}'}
    - {at: '2024-05-06 12:00:00.003', stream: clicks, data: '{"id": 4, "user": "bob", "page": "/", "amount": 1, "ts": "2024-05-06 10:01:55.000"}'}
    - {at: '2024-05-06 12:00:00.004', stream: clicks, data: '{"id": 5, "user": "ada", "page": "/", "amount": 1, "ts": "2024-05-06 10:01:00.000"}'}
    - {at: '2024-05-06 12:00:00.005', stream: clicks, data: '{"id": 6, "user": "bob", "page": "/", "amount": 1, "ts": "2024-05-06 10:01:10.000"}'}
    - {at: '2024-05-06 12:00:00.006', stream: clicks, data: '{"id": 7, "user": "ada", "page": "/", "amount": 1, "ts": "2024-05-06 10:05:00.000"}'}
    - {at: '2024-05-06 12:00:00.007', stream: clicks, data: '{"id": 8, "user": "ada", "page": "/", "amount": 1, "ts": "2024-05-06 10:00:00.000"}'}
  clock: '2024-05-07 12:00:00.000'
sql: |
  CREATE TABLE clicks (
    id INT, `user` STRING, page STRING, amount DECIMAL(9, 2), ts TIMESTAMP(3),
    WATERMARK FOR ts AS ts - INTERVAL '5' SECOND
  ) WITH ('connector' = 'kinesis', 'stream' = 'clicks', 'format' = 'json');
  CREATE TABLE OUT1 (w TIMESTAMP(3), n BIGINT);
  INSERT INTO OUT1
    SELECT window_start, COUNT(*)
      FROM TABLE(HOP(TABLE clicks, DESCRIPTOR(ts), INTERVAL '30' SECOND, INTERVAL '1' MINUTE))
      GROUP BY window_start, window_end;
  CREATE TABLE OUT2 (id INT, n BIGINT);
  INSERT INTO OUT2
    SELECT id, COUNT(*) OVER (ORDER BY ts) FROM clicks;
  CREATE TABLE OUT3 (`user` STRING, w TIMESTAMP(3), e TIMESTAMP(3), n BIGINT);
  INSERT INTO OUT3
    SELECT `user`, window_start, window_end, COUNT(*)
      FROM TABLE(SESSION(TABLE clicks PARTITION BY `user`, DESCRIPTOR(ts), INTERVAL '1' MINUTE)) WHERE id <> 2
      GROUP BY `user`, window_start, window_end;
expected:
  streams:
    OUT1:
      order: any
      rows:
        - {w: '2024-05-06 09:59:30.000', n: 1}
        - {w: '2024-05-06 10:00:00.000', n: 2}
        - {w: '2024-05-06 10:00:30.000', n: 2}
        - {w: '2024-05-06 10:01:00.000', n: 4}
        - {w: '2024-05-06 10:01:30.000', n: 1}
        - {w: '2024-05-06 10:04:30.000', n: 1}
        - {w: '2024-05-06 10:05:00.000', n: 1}
    OUT2:
      order: any
      rows:
        - {id: 1, n: 1}
        - {id: 2, n: 2}
        - {id: 3, n: 3}
        - {id: 4, n: 4}
        - {id: 7, n: 5}
    OUT3:
      order: any
      rows:
        - {user: 'ada', w: '2024-05-06 10:00:10.000', e: '2024-05-06 10:01:10.000', n: 1}
        - {user: 'ada', w: '2024-05-06 10:01:00.000', e: '2024-05-06 10:02:20.000', n: 2}
        - {user: 'bob', w: '2024-05-06 10:01:10.000', e: '2024-05-06 10:02:55.000', n: 2}
        - {user: 'ada', w: '2024-05-06 10:05:00.000', e: '2024-05-06 10:06:00.000', n: 1}
  errors:
    - {pump: OUT1}
    - {pump: OUT2}
    - {pump: OUT2}
    - {pump: OUT2}
    - {pump: OUT3}
