id: f25-peers-around-an-error
title: Rows of the same time see each other, although one between them fails
dialect: Flink
input:
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"x":1,"ts":"2025-03-09 08:00:00"}'}
    - {at: '2025-03-09 08:00:01.000', data: '{"x":0,"ts":"2025-03-09 08:00:00"}'}
    - {at: '2025-03-09 08:00:01.000', data: '{"x":1,"ts":"2025-03-09 08:00:00"}'}
    - {at: '2025-03-09 08:00:01.000', data: '{"x":1,"ts":"2025-03-09 08:00:00"}'}
  clock: '2025-03-09 09:00:00.000'
sql: |
  CREATE TABLE s (x INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '1' SECOND)
    WITH ('connector' = 'kinesis', 'stream' = 's');
  CREATE TABLE found (total BIGINT);
  INSERT INTO found
    SELECT SUM(10 / x) OVER (ORDER BY ts RANGE BETWEEN INTERVAL '1' MINUTE PRECEDING AND CURRENT ROW) FROM s;
expected:
  streams:
    found: {order: exact, rows: [{total: 30}, {total: 30}, {total: 30}]}
  errors: [{pump: found}]
