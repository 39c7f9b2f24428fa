id: f01-rows
title: Projections, filters and NULL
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
  CREATE TABLE OUT1 (id INT, half INT, rest INT, third DECIMAL(20, 6), word STRING, big BOOLEAN);
  INSERT INTO OUT1
   
      SELECT id, id / 2, id % 2, amount / 3, CASE WHEN amount > 5 THEN 'large' WHEN amount IS NULL THEN 'none' ELSE 'small' END, amount > 2
      FROM clicks WHERE NOT (`user` = 'bob' AND page = '/');
expected:
  streams:
    OUT1:
      order: any
      rows:
        - {id: 1, half: 0, rest: 1, third: 0.500000, word: 'small', big: false}
        - {id: 3, half: 1, rest: 1, third: 3.416667, word: 'large', big: true}
        - {id: 4, half: 2, rest: 0, third: null, word: 'none', big: null}
        - {id: 5, half: 2, rest: 1, third: 1.333333, word: 'small', big: true}
        - {id: 6, half: 3, rest: 0, third: 0.166667, word: 'small', big: false}
        - {id: 7, half: 3, rest: 1, third: 1.000000, word: 'small', big: true}
        - {id: 9, half: 4, rest: 1, third: 0.333333, word: 'small', big: false}
