id: f32-window-join
title: Rows of the same window meet
dialect: Flink
input:
  records:
    - {at: '2024-05-06 12:00:00.000', stream: shown, data: '{"ad": "tea", "user": "ada", "seen": "2024-05-06 10:00:00.000"}'}
    - {at: '2024-05-06 12:00:00.001', stream: clicks, data: '{"id": 1, "user": "ada", "page": "/", "amount": 1.5, "ts": "2024-05-06 10:00:05.000"}'}
    - {at: '2024-05-06 12:00:00.002', stream: shown, data: '{"ad": "cake", "user": "bob", "seen": "2024-05-06 10:00:40.000"}'}
    - {at: '2024-05-06 12:00:00.003', stream: clicks, data: '{"id": 2, "user": "bob", "page": "/", "amount": 2.0, "ts": "2024-05-06 10:00:07.500"}'}
    - {at: '2024-05-06 12:00:00.004', stream: clicks, data: '{"id": 3, "user": "ada", "page": "/buy", "amount": 10.25, "ts": "2024-05-06 10:00:06.000"}'}
    - {at: '2024-05-06 12:00:00.005', stream: shown, data: '{"ad": "soap", "user": "ada", "seen": "2024-05-06 10:00:20.000"}'}
    - {at: '2024-05-06 12:00:00.006', stream: clicks, data: '{"id": 4, "user": "ada", "page": "/", "amount": null, "ts": "2024-05-06 10:00:59.999"}'}
    - {at: '2024-05-06 12:00:00.007', stream: clicks, data: '{"id": 5, "user": "bob", "page": "/buy", "amount": 4.0, "ts": "2024-05-06 10:01:00.000"}'}
    - {at: '2024-05-06 12:00:00.008', stream: clicks, data: '{"id": 6, "user": "cyd", "page": "/", "amount": 0.5, "ts": "2024-05-06 10:01:30.000"}'}
    - {at: '2024-05-06 12:00:00.009', stream: shown, data: '{"ad": "rope", "user": "dan", "seen": "2024-05-06 10:02:00.000"}'}
    - {at: '2024-05-06 12:00:00.010', stream: clicks, data: '{"id": 7, "user": "ada", "page": "/buy", "amount": 3.0, "ts": "2024-05-06 10:01:30.000"}'}
    - {at: '2024-05-06 12:00:00.011', stream: clicks, data: '{"id": 8, "user": "bob", "page": "/", "amount": 7.75, "ts": "2024-05-06 10:02:10.000"}'}
    - {at: '2024-05-06 12:00:00.012', stream: shown, data: '{"ad": "salt", "user": "ada", "seen": "2024-05-06 10:04:50.000"}'}
    - {at: '2024-05-06 12:00:00.013', stream: clicks, data: '{"id": 9, "user": "ada", "page": "/", "amount": 1.0, "ts": "2024-05-06 10:05:00.000"}'}
  clock: '2024-05-07 12:00:00.000'
sql: |
  CREATE TABLE clicks (
    id INT, `user` STRING, page STRING, amount DECIMAL(9, 2), ts TIMESTAMP(3),
    WATERMARK FOR ts AS ts - INTERVAL '5' SECOND
  ) WITH ('connector' = 'kinesis', 'stream' = 'clicks', 'format' = 'json');
  CREATE TABLE shown (
    ad STRING, `user` STRING, seen TIMESTAMP(3), WATERMARK FOR seen AS seen - INTERVAL '10' SECOND
  ) WITH ('connector' = 'kinesis', 'stream' = 'shown');
  CREATE TABLE OUT1 (w TIMESTAMP(3), ad STRING, id INT);
  INSERT INTO OUT1
    SELECT s.window_start, s.ad, c.id FROM (SELECT *
      FROM TABLE(TUMBLE(TABLE shown, DESCRIPTOR(seen), INTERVAL '1' MINUTE))) AS s JOIN (SELECT *
      FROM TABLE(TUMBLE(TABLE clicks, DESCRIPTOR(ts), INTERVAL '1' MINUTE))) AS c
      ON s.`user` = c.`user` AND s.window_start = c.window_start AND s.window_end = c.window_end;
  CREATE TABLE OUT2 (ad STRING, id INT);
  INSERT INTO OUT2
    SELECT s.ad, c.id FROM (SELECT * FROM TABLE(TUMBLE(TABLE shown, DESCRIPTOR(seen), INTERVAL '1' MINUTE))) AS s
      FULL JOIN (SELECT * FROM TABLE(TUMBLE(TABLE clicks, DESCRIPTOR(ts), INTERVAL '1' MINUTE))) AS c
      ON s.`user` = c.`user` AND s.window_start = c.window_start AND s.window_end = c.window_end;
expected:
  streams:
    OUT1:
      order: any
      rows:
        - {w: '2024-05-06 10:00:00.000', ad: 'tea', id: 1}
        - {w: '2024-05-06 10:00:00.000', ad: 'tea', id: 3}
        - {w: '2024-05-06 10:00:00.000', ad: 'tea', id: 4}
        - {w: '2024-05-06 10:00:00.000', ad: 'soap', id: 1}
        - {w: '2024-05-06 10:00:00.000', ad: 'soap', id: 3}
        - {w: '2024-05-06 10:00:00.000', ad: 'soap', id: 4}
        - {w: '2024-05-06 10:00:00.000', ad: 'cake', id: 2}
    OUT2:
      order: any
      rows:
        - {ad: 'tea', id: 1}
        - {ad: 'tea', id: 3}
        - {ad: 'tea', id: 4}
        - {ad: 'soap', id: 1}
        - {ad: 'soap', id: 3}
        - {ad: 'soap', id: 4}
        - {ad: 'cake', id: 2}
        - {ad: null, id: 5}
        - {ad: null, id: 7}
        - {ad: null, id: 6}
        - {ad: null, id: 8}
        - {ad: 'rope', id: null}
        - {ad: 'salt', id: null}
        - {ad: null, id: 9}
