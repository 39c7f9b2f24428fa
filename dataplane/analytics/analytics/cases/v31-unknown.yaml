id: v31-unknown
title: UNKNOWN is a literal
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: t, type: BOOLEAN, path: $.t}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"t":true}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("and" BOOLEAN, "or" BOOLEAN);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           "t" AND UNKNOWN,
           "t" OR UNKNOWN
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {and: null, or: true}
  errors: []
why: >
  BOOLEAN has the values TRUE, FALSE and UNKNOWN, which is the same as NULL.
