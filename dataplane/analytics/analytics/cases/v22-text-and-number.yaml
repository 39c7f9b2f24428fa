id: v22-text-and-number
title: A text cannot be compared with a number
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: code, type: VARCHAR(5), path: $.code}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"code":"7"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("code" VARCHAR(5));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1" SELECT STREAM "code" FROM "SOURCE_SQL_STREAM_001" WHERE "code" = 7;
expected:
  refused: VARCHAR(5) and INTEGER have no common type
