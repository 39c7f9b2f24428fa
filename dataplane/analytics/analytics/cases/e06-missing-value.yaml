id: e06-missing-value
title: A pump without a column list must fill all columns
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: desk, type: INTEGER, path: $.desk}
sql: |
  CREATE OR REPLACE STREAM "VISITS" ("desk" INTEGER, "guest" VARCHAR(10));
  CREATE OR REPLACE PUMP "COUNTER" AS INSERT INTO "VISITS" SELECT STREAM "desk" FROM "SOURCE_SQL_STREAM_001";
expected:
  refused: the query returns 1 column, but INSERT expects 2 columns of VISITS
