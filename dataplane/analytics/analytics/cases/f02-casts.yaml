id: f02-casts
title: CAST cuts, and TRY_CAST gives NULL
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
  CREATE TABLE OUT1 (a INT, b INT, c INT, d STRING, e STRING, f INT, g TIMESTAMP(3), h STRING, i BOOLEAN, j INT, k DECIMAL(3,1), l STRING, m DATE);
  INSERT INTO OUT1
   
      SELECT CAST(amount AS INT), CAST(-amount AS INT), CAST(CAST(amount AS DOUBLE) AS INT), CAST(amount AS STRING), CAST(page AS VARCHAR(2)), TRY_CAST(page AS INT), CAST('2024-01-02' AS TIMESTAMP(3)), CAST(ts AS STRING), CAST('yes' AS BOOLEAN), CAST(id > 2 AS INT), CAST(amount AS DECIMAL(3, 1)), CAST(CAST(id AS DOUBLE) AS STRING), CAST(ts AS DATE)
      FROM clicks;
expected:
  streams:
    OUT1:
      order: any
      rows:
        - {a: 1, b: -1, c: 1, d: '1.50', e: '/', f: null, g: '2024-01-02 00:00:00.000', h: '2024-05-06 10:00:05.000', i: true, j: 0, k: 1.5, l: '1.0', m: '2024-05-06'}
        - {a: 2, b: -2, c: 2, d: '2.00', e: '/', f: null, g: '2024-01-02 00:00:00.000', h: '2024-05-06 10:00:07.500', i: true, j: 0, k: 2.0, l: '2.0', m: '2024-05-06'}
        - {a: 10, b: -10, c: 10, d: '10.25', e: '/b', f: null, g: '2024-01-02 00:00:00.000', h: '2024-05-06 10:00:06.000', i: true, j: 1, k: 10.3, l: '3.0', m: '2024-05-06'}
        - {a: null, b: null, c: null, d: null, e: '/', f: null, g: '2024-01-02 00:00:00.000', h: '2024-05-06 10:00:59.999', i: true, j: 1, k: null, l: '4.0', m: '2024-05-06'}
        - {a: 4, b: -4, c: 4, d: '4.00', e: '/b', f: null, g: '2024-01-02 00:00:00.000', h: '2024-05-06 10:01:00.000', i: true, j: 1, k: 4.0, l: '5.0', m: '2024-05-06'}
        - {a: 0, b: 0, c: 0, d: '0.50', e: '/', f: null, g: '2024-01-02 00:00:00.000', h: '2024-05-06 10:01:30.000', i: true, j: 1, k: 0.5, l: '6.0', m: '2024-05-06'}
        - {a: 3, b: -3, c: 3, d: '3.00', e: '/b', f: null, g: '2024-01-02 00:00:00.000', h: '2024-05-06 10:01:30.000', i: true, j: 1, k: 3.0, l: '7.0', m: '2024-05-06'}
        - {a: 7, b: -7, c: 7, d: '7.75', e: '/', f: null, g: '2024-01-02 00:00:00.000', h: '2024-05-06 10:02:10.000', i: true, j: 1, k: 7.8, l: '8.0', m: '2024-05-06'}
        - {a: 1, b: -1, c: 1, d: '1.00', e: '/', f: null, g: '2024-01-02 00:00:00.000', h: '2024-05-06 10:05:00.000', i: true, j: 1, k: 1.0, l: '9.0', m: '2024-05-06'}
