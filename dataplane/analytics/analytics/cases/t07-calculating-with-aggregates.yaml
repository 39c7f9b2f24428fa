id: t07-calculating-with-aggregates
title: Aggregates can be parts of expressions
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: item, type: VARCHAR(5), path: $.item}
    - {name: pieces, type: INTEGER, path: $.pieces}
    - {name: price, type: 'DECIMAL(5,2)', path: $.price}
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"item":"bread","pieces":2,"price":1.5}'}
    - {at: '2025-03-09 08:00:02.000', data: '{"item":"bread","pieces":6,"price":1.25}'}
    - {at: '2025-03-09 08:00:03.000', data: '{"item":"cake","pieces":1,"price":12}'}
    - {at: '2025-03-09 08:00:04.000', data: '{"item":"pie","pieces":null,"price":3}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "SALES" ("item" VARCHAR(5), "income" DECIMAL(9,2), "large" INTEGER, "spread" INTEGER, "per_sale" DOUBLE);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "SALES"
    SELECT STREAM "item", SUM("pieces" * "price"), SUM(CASE WHEN "pieces" > 5 THEN 1 ELSE 0 END),
           MAX("pieces") - MIN("pieces"), CAST(SUM("pieces") AS DOUBLE) / COUNT(*)
    FROM "SOURCE_SQL_STREAM_001" AS s
    GROUP BY "item", FLOOR(s.ROWTIME TO MINUTE)
    HAVING SUM("pieces") > 1;
expected:
  streams:
    SALES:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:01:00.000', item: bread, income: 10.5, large: 1, spread: 4, per_sale: 4.0}
  errors: []
why: >
  HAVING removes the cake, which was sold once, and also the pie: its sum is NULL, so that the condition is
  not true.
