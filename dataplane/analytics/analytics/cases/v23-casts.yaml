id: v23-casts
title: CAST between types
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: i, type: INTEGER, path: $.i}
    - {name: t, type: TIMESTAMP, path: $.t}
    - {name: none, type: VARCHAR(3), path: $.none}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"i":17,"t":"2024-09-11 23:15:30.5"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("rounded" INTEGER, "rounded_down" INTEGER, "number" INTEGER, "float" DOUBLE, "text" VARCHAR(9), "day" DATE, "time" TIME, "moment" TIMESTAMP, "day_of" DATE, "time_of" TIME, "midnight" TIMESTAMP, "day_text" VARCHAR(10), "condition" BOOLEAN, "condition_text" VARCHAR(5), "minutes" BIGINT, "none" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           CAST(2.6 AS INTEGER),
           CAST(-2.4e0 AS INTEGER),
           CAST('42' AS INTEGER),
           CAST('2.5' AS DOUBLE),
           CAST("i" AS VARCHAR(9)),
           CAST('2024-02-29' AS DATE),
           CAST('07:08:09' AS TIME),
           CAST('2024-02-29 07:08:09' AS TIMESTAMP),
           CAST("t" AS DATE),
           CAST("t" AS TIME),
           CAST(CAST("t" AS DATE) AS TIMESTAMP),
           CAST(CAST("t" AS DATE) AS VARCHAR(10)),
           CAST('true' AS BOOLEAN),
           UPPER(CAST("i" > 20 AS VARCHAR(5))),
           CAST(("t" - TIMESTAMP '2024-09-11 23:00:30') MINUTE AS BIGINT),
           CAST("none" AS INTEGER)
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {rounded: 3, rounded_down: -2, number: 42, float: 2.5, text: '17', day: '2024-02-29', time: '07:08:09.000', moment: '2024-02-29 07:08:09.000', day_of: '2024-09-11', time_of: '23:15:30.500', midnight: '2024-09-11 00:00:00.000', day_text: '2024-09-11', condition: true, condition_text: 'FALSE', minutes: 15, none: null}
  errors: []
why: >
  A fraction is rounded for an integer. A date becomes a timestamp at midnight.
