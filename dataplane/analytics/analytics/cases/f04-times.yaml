id: f04-times
title: Functions of times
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
  CREATE TABLE OUT1 (a STRING, b BIGINT, c BIGINT, d BIGINT, e INT, f TIMESTAMP(3), g TIMESTAMP(3), h TIMESTAMP(3), i TIMESTAMP(3), j TIMESTAMP(3), k BIGINT, l BIGINT);
  INSERT INTO OUT1
    SELECT DATE_FORMAT(ts, 'yyyy-MM-dd HH:mm'), EXTRACT(SECOND
      FROM ts), HOUR(ts), MONTH(ts), TIMESTAMPDIFF(SECOND, TIMESTAMP '2024-05-06 10:00:00', ts), ts + INTERVAL '1' MINUTE, FLOOR(ts TO MINUTE), CEIL(ts TO HOUR), TO_TIMESTAMP('2024-01-02 03:04:05'), TO_TIMESTAMP('never'), QUARTER(ts), EXTRACT(EPOCH
      FROM ts) FROM clicks;
expected:
  streams:
    OUT1:
      order: any
      rows:
        - {a: '2024-05-06 10:00', b: 5, c: 10, d: 5, e: 5, f: '2024-05-06 10:01:05.000', g: '2024-05-06 10:00:00.000', h: '2024-05-06 11:00:00.000', i: '2024-01-02 03:04:05.000', j: null, k: 2, l: 1714989605}
        - {a: '2024-05-06 10:00', b: 7, c: 10, d: 5, e: 7, f: '2024-05-06 10:01:07.500', g: '2024-05-06 10:00:00.000', h: '2024-05-06 11:00:00.000', i: '2024-01-02 03:04:05.000', j: null, k: 2, l: 1714989607}
        - {a: '2024-05-06 10:00', b: 6, c: 10, d: 5, e: 6, f: '2024-05-06 10:01:06.000', g: '2024-05-06 10:00:00.000', h: '2024-05-06 11:00:00.000', i: '2024-01-02 03:04:05.000', j: null, k: 2, l: 1714989606}
        - {a: '2024-05-06 10:00', b: 59, c: 10, d: 5, e: 59, f: '2024-05-06 10:01:59.999', g: '2024-05-06 10:00:00.000', h: '2024-05-06 11:00:00.000', i: '2024-01-02 03:04:05.000', j: null, k: 2, l: 1714989659}
        - {a: '2024-05-06 10:01', b: 0, c: 10, d: 5, e: 60, f: '2024-05-06 10:02:00.000', g: '2024-05-06 10:01:00.000', h: '2024-05-06 11:00:00.000', i: '2024-01-02 03:04:05.000', j: null, k: 2, l: 1714989660}
        - {a: '2024-05-06 10:01', b: 30, c: 10, d: 5, e: 90, f: '2024-05-06 10:02:30.000', g: '2024-05-06 10:01:00.000', h: '2024-05-06 11:00:00.000', i: '2024-01-02 03:04:05.000', j: null, k: 2, l: 1714989690}
        - {a: '2024-05-06 10:01', b: 30, c: 10, d: 5, e: 90, f: '2024-05-06 10:02:30.000', g: '2024-05-06 10:01:00.000', h: '2024-05-06 11:00:00.000', i: '2024-01-02 03:04:05.000', j: null, k: 2, l: 1714989690}
        - {a: '2024-05-06 10:02', b: 10, c: 10, d: 5, e: 130, f: '2024-05-06 10:03:10.000', g: '2024-05-06 10:02:00.000', h: '2024-05-06 11:00:00.000', i: '2024-01-02 03:04:05.000', j: null, k: 2, l: 1714989730}
        - {a: '2024-05-06 10:05', b: 0, c: 10, d: 5, e: 300, f: '2024-05-06 10:06:00.000', g: '2024-05-06 10:05:00.000', h: '2024-05-06 11:00:00.000', i: '2024-01-02 03:04:05.000', j: null, k: 2, l: 1714989900}
