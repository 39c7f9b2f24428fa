id: v54-last-week-of-the-year
title: The last days of a year can belong to week 1
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: t, type: TIMESTAMP, path: $.t}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"t":"2024-12-30 12:00:00"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("week" VARCHAR(5));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           TIMESTAMP_TO_CHAR('w', "t")
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {week: '1'}
  errors: []
why: >
  2024-12-30 is in the same week as 2025-01-01, so Java counts it as week 1. This holds for weeks that begin
  on Sunday and on Monday.
