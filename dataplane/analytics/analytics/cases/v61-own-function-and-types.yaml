id: v61-own-function-and-types
title: Arguments of own functions are not converted
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: i, type: INTEGER, path: $.i}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"i":3}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE FUNCTION half( n DOUBLE ) RETURNS DOUBLE CONTAINS SQL RETURN n / 2e0;
  CREATE OR REPLACE STREAM "OUT1" ("x" DOUBLE);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           half("i")
    FROM "SOURCE_SQL_STREAM_001";
expected:
  refused: HALF needs (DOUBLE), not (INTEGER)
why: >
  The query has to write half(CAST("i" AS DOUBLE)).
