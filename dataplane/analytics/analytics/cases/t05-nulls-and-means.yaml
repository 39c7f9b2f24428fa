id: t05-nulls-and-means
title: Aggregates ignore NULL, and integer means are cut off
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: gate, type: VARCHAR(2), path: $.gate}
    - {name: kg, type: INTEGER, path: $.kg}
    - {name: price, type: 'DECIMAL(5,2)', path: $.price}
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"gate":null,"kg":-7,"price":1.25}'}
    - {at: '2025-03-09 08:00:02.000', data: '{"gate":null,"kg":null,"price":null}'}
    - {at: '2025-03-09 08:00:03.000', data: '{"gate":null,"kg":-8,"price":2.75}'}
    - {at: '2025-03-09 08:00:04.000', data: '{"gate":"g1","kg":null,"price":null}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("gate" VARCHAR(2), "lines" INTEGER, "weighed" INTEGER, "total" INTEGER, "mean" INTEGER, "price" DOUBLE);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM "gate", COUNT(*), COUNT("kg"), SUM("kg"), AVG("kg"), AVG("price") FROM "SOURCE_SQL_STREAM_001" AS s
    GROUP BY "gate", STEP(s.ROWTIME BY INTERVAL '10' SECOND);
expected:
  streams:
    OUT1:
      order: any
      rows:
        - {gate: null, lines: 3, weighed: 2, total: -15, mean: -7, price: 2.0}
        - {gate: g1, lines: 1, weighed: 0, total: null, mean: null, price: null}
  errors: []
why: >
  Rows without a gate are one group. The mean of -7 and -8 is -7.5, and loses its fraction. Without any value,
  the count is 0 and the other results are NULL.
