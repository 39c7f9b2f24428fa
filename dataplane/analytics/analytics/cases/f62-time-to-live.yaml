id: f62-time-to-live
title: State expires after table.exec.state.ttl without a row of its key
dialect: Flink
input:
  records:
    - {at: '2026-05-04 12:00:00.000', data: '{"id": 1, "shop": "a", "item": 7}'}
    - {at: '2026-05-04 12:00:00.000', data: '{"id": 2, "shop": "b", "item": 9}'}
    - {at: '2026-05-04 12:00:59.999', data: '{"id": 3, "shop": "a", "item": 7}'}
    - {at: '2026-05-04 12:01:00.000', data: '{"id": 4, "shop": "b", "item": 8}'}
    - {at: '2026-05-04 12:01:30.000', data: '{"id": 5, "shop": "a", "item": 7}'}
    - {at: '2026-05-04 12:09:00.000', data: '{"id": 6, "shop": "a", "item": 1}'}
  clock: '2026-05-04 13:00:00.000'
sql: |
  SET 'table.exec.state.ttl' = '1 min';
  CREATE TABLE sales (id INT, shop STRING, item INT) WITH ('connector' = 'kinesis', 'stream' = 'sales');
  CREATE TABLE totals (shop STRING, n BIGINT, items BIGINT);
  CREATE TABLE tops (id INT);
  CREATE TABLE pairs (one INT, other INT);
  INSERT INTO totals SELECT shop, COUNT(*), COUNT(DISTINCT item) FROM sales GROUP BY shop;
  INSERT INTO totals SELECT 'first', CAST(id AS BIGINT), 0 FROM sales WHERE id = 1;
  INSERT INTO tops SELECT id FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY shop ORDER BY item DESC, id DESC) AS n FROM sales) WHERE n = 1;
  INSERT INTO pairs SELECT a.id, b.id FROM sales AS a JOIN sales AS b ON a.shop = b.shop AND a.id < b.id;
expected:
  streams:
    totals:
      order: any
      rows:
        - {shop: a, n: 3, items: 1}
        - {shop: a, n: 1, items: 1}
        - {shop: b, n: 1, items: 1}
        - {shop: b, n: 1, items: 1}
        - {shop: first, n: 1, items: 0}
    tops: {order: any, rows: [{id: 2}, {id: 4}, {id: 5}, {id: 6}]}
    pairs: {order: any, rows: [{one: 1, other: 3}, {one: 3, other: 5}]}
why: As in Flink, an expired result is not retracted, and the next row of its key begins a new one.
