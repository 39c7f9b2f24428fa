id: f40-nested-and-calculated-columns
title: Members of ROW, and columns that are calculated
dialect: Flink
input:
  records:
    - {at: '2024-05-06 12:00:00.000', stream: orders, data: '{"id": 1, "buyer": {"name": "ada", "address": {"city": "Ulm"}}, "cents": 250, "millis": 1700000000000}'}
    - {at: '2024-05-06 12:00:00.001', stream: orders, data: '{"id": 2, "buyer": {"name": "bob", "address": {"city": "Bern"}}, "cents": 399, "millis": 1700000009999}'}
    - {at: '2024-05-06 12:00:00.002', stream: orders, data: '{"id": 3, "buyer": {"name": "cyd", "address": {"city": "Ulm"}}, "cents": 1, "millis": 1700000009000}'}
    - {at: '2024-05-06 12:00:00.003', stream: orders, data: '{"id": 4, "buyer": {"name": "dan", "address": {"city": "Ulm"}}, "cents": 5, "millis": 1700000020000}'}
  clock: '2024-05-07 12:00:00.000'
sql: |
  CREATE TABLE orders (
    id BIGINT, buyer ROW<name STRING, address ROW<city STRING>>, cents INT, millis BIGINT,
    price AS CAST(cents AS DECIMAL(9, 2)) / 100, seen AS TO_TIMESTAMP_LTZ(millis, 3),
    WATERMARK FOR seen AS seen - INTERVAL '1' SECOND
  ) WITH ('connector' = 'kinesis', 'stream' = 'orders', 'format' = 'json');
  CREATE TABLE OUT1 (id BIGINT, name STRING, city STRING, price DECIMAL(9, 2));
  INSERT INTO OUT1
    SELECT id, o.buyer.name, buyer.address.city, price FROM orders AS o;
  CREATE TABLE OUT2 (city STRING, e TIMESTAMP(3), cents INT);
  INSERT INTO OUT2
    SELECT o.buyer.address.city, CAST(window_end AS TIMESTAMP(3)), SUM(cents)
      FROM TABLE(TUMBLE(TABLE orders, DESCRIPTOR(seen), INTERVAL '10' SECOND)) AS o
      GROUP BY o.buyer.address.city, window_start, window_end;
expected:
  streams:
    OUT1:
      order: any
      rows:
        - {id: 1, name: 'ada', city: 'Ulm', price: 2.50}
        - {id: 2, name: 'bob', city: 'Bern', price: 3.99}
        - {id: 3, name: 'cyd', city: 'Ulm', price: 0.01}
        - {id: 4, name: 'dan', city: 'Ulm', price: 0.05}
    OUT2:
      order: any
      rows:
        - {city: 'Ulm', e: '2023-11-14 22:13:30.000', cents: 251}
        - {city: 'Bern', e: '2023-11-14 22:13:30.000', cents: 399}
        - {city: 'Ulm', e: '2023-11-14 22:13:50.000', cents: 5}
