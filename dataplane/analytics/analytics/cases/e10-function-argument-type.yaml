id: e10-function-argument-type
title: The arguments of a user-defined function are not converted
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: pieces, type: INTEGER, path: $.pieces}
sql: |
  CREATE FUNCTION half(amount DOUBLE) RETURNS DOUBLE CONTAINS SQL RETURN amount / 2e0;
  CREATE OR REPLACE STREAM "SHARES" ("pieces" DOUBLE);
  CREATE OR REPLACE PUMP "DIVIDE" AS INSERT INTO "SHARES" SELECT STREAM half("pieces") FROM "SOURCE_SQL_STREAM_001";
expected:
  refused: HALF needs (DOUBLE), not (INTEGER)
