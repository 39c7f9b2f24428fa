id: v41-ceiling
title: CEILING is another name of CEIL
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: d, type: DOUBLE, path: $.d}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"d":-7.25}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("n" DOUBLE);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           CEILING("d")
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {'n': -7.0}
  errors: []
