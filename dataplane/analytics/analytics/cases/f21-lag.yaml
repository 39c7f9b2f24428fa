id: f21-lag
title: LAG returns earlier rows of the same key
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
  CREATE TABLE OUT1 (id INT, earlier INT, other DECIMAL(9, 2));
  INSERT INTO OUT1
   
      SELECT id, LAG(id) OVER (PARTITION BY `user` ORDER BY ts), LAG(amount, 2) OVER (PARTITION BY `user` ORDER BY ts)
      FROM clicks;
expected:
  streams:
    OUT1:
      order: any
      rows:
        - {id: 1, earlier: null, other: null}
        - {id: 3, earlier: 1, other: null}
        - {id: 2, earlier: null, other: null}
        - {id: 4, earlier: 3, other: 1.50}
        - {id: 5, earlier: 2, other: null}
        - {id: 6, earlier: null, other: null}
        - {id: 7, earlier: 4, other: 10.25}
        - {id: 8, earlier: 5, other: 2.00}
        - {id: 9, earlier: 7, other: null}
