id: f20-over
title: Windows that slide see all rows of the same time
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
  CREATE TABLE OUT1 (id INT, n BIGINT, s DECIMAL(12, 2));
  INSERT INTO OUT1
    SELECT id, COUNT(*) OVER w, SUM(amount) OVER w FROM clicks
      WINDOW w AS (PARTITION BY page ORDER BY ts RANGE BETWEEN INTERVAL '1' MINUTE PRECEDING AND CURRENT ROW);
  CREATE TABLE OUT2 (id INT, n BIGINT, s DECIMAL(12, 2));
  INSERT INTO OUT2
    SELECT id, COUNT(*) OVER w, SUM(amount) OVER w FROM clicks
      WINDOW w AS (ORDER BY ts ROWS BETWEEN 2 PRECEDING AND CURRENT ROW);
  CREATE TABLE OUT3 (id INT, s DECIMAL(12, 2), m DECIMAL(9, 2));
  INSERT INTO OUT3
   
      SELECT id, SUM(amount) OVER (PARTITION BY `user` ORDER BY ts), MAX(amount) OVER (PARTITION BY `user` ORDER BY ts)
      FROM clicks;
expected:
  streams:
    OUT1:
      order: any
      rows:
        - {id: 1, n: 1, s: 1.50}
        - {id: 3, n: 1, s: 10.25}
        - {id: 2, n: 2, s: 3.50}
        - {id: 4, n: 3, s: 3.50}
        - {id: 5, n: 2, s: 14.25}
        - {id: 6, n: 2, s: 0.50}
        - {id: 7, n: 2, s: 7.00}
        - {id: 8, n: 2, s: 8.25}
        - {id: 9, n: 1, s: 1.00}
    OUT2:
      order: any
      rows:
        - {id: 1, n: 1, s: 1.50}
        - {id: 3, n: 2, s: 11.75}
        - {id: 2, n: 3, s: 13.75}
        - {id: 4, n: 3, s: 12.25}
        - {id: 5, n: 3, s: 6.00}
        - {id: 6, n: 3, s: 4.50}
        - {id: 7, n: 3, s: 7.50}
        - {id: 8, n: 3, s: 11.25}
        - {id: 9, n: 3, s: 11.75}
    OUT3:
      order: any
      rows:
        - {id: 1, s: 1.50, m: 1.50}
        - {id: 3, s: 11.75, m: 10.25}
        - {id: 2, s: 2.00, m: 2.00}
        - {id: 4, s: 11.75, m: 10.25}
        - {id: 5, s: 6.00, m: 4.00}
        - {id: 6, s: 0.50, m: 0.50}
        - {id: 7, s: 14.75, m: 10.25}
        - {id: 8, s: 13.75, m: 7.75}
        - {id: 9, s: 15.75, m: 10.25}
