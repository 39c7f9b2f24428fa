id: e38-text-in-double-quotes
title: A text in double quotes is the name of a column
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: state, type: VARCHAR(8), path: $.state}
sql: |
  CREATE OR REPLACE STREAM "OPEN_DOORS" ("state" VARCHAR(8));
  CREATE OR REPLACE PUMP "WATCH" AS INSERT INTO "OPEN_DOORS"
    SELECT STREAM "state" FROM "SOURCE_SQL_STREAM_001" WHERE "state" LIKE "op%";
expected:
  refused: there is no column op%
