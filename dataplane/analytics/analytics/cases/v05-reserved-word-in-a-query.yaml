id: v05-reserved-word-in-a-query
title: A reserved word is no column name without quotes
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: VALUE, type: INTEGER, path: $.value}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"value":1}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("n" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1" SELECT STREAM value FROM "SOURCE_SQL_STREAM_001";
expected:
  refused: VALUE is a reserved word
why: >
  The column exists in upper case, but VALUE is a reserved word. The query has to name it as "VALUE".
