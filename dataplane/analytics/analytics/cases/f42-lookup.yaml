id: f42-lookup
title: Rows look up those of a reference table
dialect: Flink
input:
  records:
    - {at: '2024-05-06 12:00:00.000', data: '{"item": "tea", "count": 2}'}
    - {at: '2024-05-06 12:00:01.000', data: '{"item": "rope", "count": 1}'}
reference_table:
  name: prices
  format: CSV
  columns:
    - {name: item, type: VARCHAR(9)}
    - {name: price, type: 'DECIMAL(9,2)'}
  data: |
    tea,2.50
    cake,3.00
sql: |
  CREATE TABLE orders (item STRING, `count` INT, at AS PROCTIME()) WITH ('connector' = 'kinesis', 'stream' = 'orders');
  CREATE TABLE priced (item STRING, price DECIMAL(9, 2), at TIMESTAMP(3)) WITH ('connector' = 'firehose', 'delivery-stream' = 'lake');
  INSERT INTO priced SELECT o.item, o.`count` * p.price, o.at
    FROM orders AS o LEFT JOIN prices FOR SYSTEM_TIME AS OF o.at AS p ON o.item = p.item;
expected:
  streams:
    priced:
      order: exact
      rows:
        - {item: tea, price: 5.00, at: '2024-05-06 12:00:00.000'}
        - {item: rope, price: null, at: '2024-05-06 12:00:01.000'}
