id: t23-sum-of-distinct-values
title: SUM and AVG over the distinct values of a window
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: fine, type: INTEGER, path: $.fine}
  records:
    - {at: '2025-03-09 08:00:00.000', data: '{"fine":5}'}
    - {at: '2025-03-09 08:00:10.000', data: '{"fine":5}'}
    - {at: '2025-03-09 08:00:20.000', data: '{"fine":9}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("total" INTEGER, "mean" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM SUM(DISTINCT "fine") OVER w, AVG(DISTINCT "fine") OVER w
    FROM "SOURCE_SQL_STREAM_001" WINDOW w AS (RANGE INTERVAL '1' MINUTE PRECEDING);
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {total: 5, mean: 5}
        - {total: 5, mean: 5}
        - {total: 14, mean: 7}
  errors: []
why: >
  DISTINCT is allowed here, unlike in COUNT. The second 5 changes nothing.
