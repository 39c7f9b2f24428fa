id: e07-time-into-text
title: A time does not become a text without CAST
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: opened, type: TIMESTAMP, path: $.opened}
sql: |
  CREATE OR REPLACE STREAM "DOORS" ("opened" VARCHAR(30));
  CREATE OR REPLACE PUMP "GUARD" AS INSERT INTO "DOORS" SELECT STREAM "opened" FROM "SOURCE_SQL_STREAM_001";
expected:
  refused: opened is of type VARCHAR(30), and its value of type TIMESTAMP
