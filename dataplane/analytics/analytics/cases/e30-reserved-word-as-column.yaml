id: e30-reserved-word-as-column
title: A reserved word without quotes cannot be the name of a column
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: amount, type: INTEGER, path: $.amount}
sql: |
  CREATE OR REPLACE STREAM "BILLS" (value INTEGER);
  CREATE OR REPLACE PUMP "COPY" AS INSERT INTO "BILLS" SELECT STREAM "amount" FROM "SOURCE_SQL_STREAM_001";
expected:
  refused: value is a reserved word
