id: e31-reserved-word-in-query
title: A reserved word without quotes does not find the column with that name
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: VALUE, type: INTEGER, path: $.value}
sql: |
  CREATE OR REPLACE STREAM "BILLS" ("amount" INTEGER);
  CREATE OR REPLACE PUMP "COPY" AS INSERT INTO "BILLS" SELECT STREAM value FROM "SOURCE_SQL_STREAM_001";
expected:
  refused: VALUE is a reserved word
