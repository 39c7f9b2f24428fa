id: f05-numbers
title: Functions of numbers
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
  CREATE TABLE OUT1 (a DECIMAL(9,1), b DECIMAL(9,2), c DECIMAL(9,0), d INT, e DOUBLE, f INT, g INT, h DECIMAL(9,0), i STRING, j STRING, k INT);
  INSERT INTO OUT1
   
      SELECT ROUND(amount, 1), ABS(-amount), ROUND(amount), ROUND(id * 7, -1), POWER(id, 2), GREATEST(id, 3), LEAST(id, 3), FLOOR(amount), JSON_VALUE('{"a": {"b": [7]}}', '$.a.b[0]'), JSON_VALUE(page, '$.a'), COALESCE(NULLIF(id, 3), 0)
      FROM clicks;
expected:
  streams:
    OUT1:
      order: any
      rows:
        - {a: 1.5, b: 1.50, c: 2, d: 10, e: 1.0, f: 3, g: 1, h: 1, i: '7', j: null, k: 1}
        - {a: 2.0, b: 2.00, c: 2, d: 10, e: 4.0, f: 3, g: 2, h: 2, i: '7', j: null, k: 2}
        - {a: 10.3, b: 10.25, c: 10, d: 20, e: 9.0, f: 3, g: 3, h: 10, i: '7', j: null, k: 0}
        - {a: null, b: null, c: null, d: 30, e: 16.0, f: 4, g: 3, h: null, i: '7', j: null, k: 4}
        - {a: 4.0, b: 4.00, c: 4, d: 40, e: 25.0, f: 5, g: 3, h: 4, i: '7', j: null, k: 5}
        - {a: 0.5, b: 0.50, c: 1, d: 40, e: 36.0, f: 6, g: 3, h: 0, i: '7', j: null, k: 6}
        - {a: 3.0, b: 3.00, c: 3, d: 50, e: 49.0, f: 7, g: 3, h: 3, i: '7', j: null, k: 7}
        - {a: 7.8, b: 7.75, c: 8, d: 60, e: 64.0, f: 8, g: 3, h: 7, i: '7', j: null, k: 8}
        - {a: 1.0, b: 1.00, c: 1, d: 60, e: 81.0, f: 9, g: 3, h: 1, i: '7', j: null, k: 9}
