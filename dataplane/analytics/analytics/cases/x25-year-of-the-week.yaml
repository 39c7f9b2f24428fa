id: x25-year-of-the-week
title: The letter Y is the year of the week
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: day, type: TIMESTAMP, path: $.day}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"day":"2026-05-16 12:00:00"}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"day":"2024-12-30 12:00:00"}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "DAYS" ("year_of_week" VARCHAR(10), "year" VARCHAR(10));
  CREATE OR REPLACE PUMP "WRITE" AS INSERT INTO "DAYS"
    SELECT STREAM TIMESTAMP_TO_CHAR('YYYY-MM-dd', "day"), TIMESTAMP_TO_CHAR('yyyy-MM-dd', "day") FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    DAYS:
      order: exact
      rows:
        - {year_of_week: '2026-05-16', year: '2026-05-16'}
        - {year_of_week: '2025-12-30', year: '2024-12-30'}
  errors: []
why: >
  2024-12-30 is in the first week of 2025. On most days, both letters give the same year.
