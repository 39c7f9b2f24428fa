id: t16-rows-of-the-same-time
title: Rows of the same time see only earlier ones
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: fish, type: INTEGER, path: $.fish}
  records:
    - {at: '2025-03-09 08:00:00.000', data: '{"fish":5}'}
    - {at: '2025-03-09 08:00:00.000', data: '{"fish":2}'}
    - {at: '2025-03-09 08:00:00.000', data: '{"fish":9}'}
    - {at: '2025-03-09 08:00:00.001', data: '{"fish":4}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("fish" INTEGER, "n" INTEGER, "least" INTEGER, "most" INTEGER, "now" INTEGER, "only" INTEGER, "two" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM "fish", COUNT(*) OVER w, MIN("fish") OVER w, MAX("fish") OVER w,
           COUNT(*) OVER (RANGE INTERVAL '0' MINUTE PRECEDING), COUNT(*) OVER (ROWS CURRENT ROW),
           SUM("fish") OVER (ROWS BETWEEN 1 PRECEDING AND CURRENT ROW)
    FROM "SOURCE_SQL_STREAM_001" WINDOW w AS (RANGE INTERVAL '1' MINUTE PRECEDING);
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {fish: 5, 'n': 1, least: 5, most: 5, now: 1, only: 1, two: 5}
        - {fish: 2, 'n': 2, least: 2, most: 5, now: 2, only: 1, two: 7}
        - {fish: 9, 'n': 3, least: 2, most: 9, now: 3, only: 1, two: 11}
        - {fish: 4, 'n': 4, least: 2, most: 9, now: 1, only: 1, two: 13}
  errors: []
why: >
  The first of the three rows is alone in its window, although two others have the same time. A window of
  length 0 holds the rows of the current millisecond.
