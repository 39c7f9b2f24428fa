id: f06-implicit
title: Texts become times where they are compared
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
  CREATE TABLE OUT1 (id INT, a BOOLEAN, b BOOLEAN, c STRING, d TIMESTAMP(3), e BIGINT);
  INSERT INTO OUT1
   
      SELECT id, ts > '2024-05-06 10:01:00', ts <= '2024-05-06 10:00:07.500', CAST(page AS VARCHAR), TO_TIMESTAMP(FROM_UNIXTIME(1700000000 + id)), UNIX_TIMESTAMP('06.05.2024', 'dd.MM.yyyy')
      FROM clicks;
expected:
  streams:
    OUT1:
      order: any
      rows:
        - {id: 1, a: false, b: true, c: '/', d: '2023-11-14 22:13:21.000', e: 1714953600}
        - {id: 2, a: false, b: true, c: '/', d: '2023-11-14 22:13:22.000', e: 1714953600}
        - {id: 3, a: false, b: true, c: '/buy', d: '2023-11-14 22:13:23.000', e: 1714953600}
        - {id: 4, a: false, b: false, c: '/', d: '2023-11-14 22:13:24.000', e: 1714953600}
        - {id: 5, a: false, b: false, c: '/buy', d: '2023-11-14 22:13:25.000', e: 1714953600}
        - {id: 6, a: true, b: false, c: '/', d: '2023-11-14 22:13:26.000', e: 1714953600}
        - {id: 7, a: true, b: false, c: '/buy', d: '2023-11-14 22:13:27.000', e: 1714953600}
        - {id: 8, a: true, b: false, c: '/', d: '2023-11-14 22:13:28.000', e: 1714953600}
        - {id: 9, a: true, b: false, c: '/', d: '2023-11-14 22:13:29.000', e: 1714953600}
