id: v50-rounded-times
title: FLOOR, CEIL and STEP of times
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: t, type: TIMESTAMP, path: $.t}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"t":"2024-11-30 22:47:38.250"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("floor_year" TIMESTAMP, "floor_month" TIMESTAMP, "floor_day" TIMESTAMP, "floor_hour" TIMESTAMP, "floor_minute" TIMESTAMP, "floor_second" TIMESTAMP, "ceil_year" TIMESTAMP, "ceil_month" TIMESTAMP, "ceil_day" TIMESTAMP, "ceil_hour" TIMESTAMP, "ceil_minute" TIMESTAMP, "ceil_second" TIMESTAMP, "ceil_of_whole" TIMESTAMP, "quarter" TIMESTAMP, "seven_seconds" TIMESTAMP, "eight_hours" TIMESTAMP, "five_days" TIMESTAMP);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           FLOOR("t" TO YEAR),
           FLOOR("t" TO MONTH),
           FLOOR("t" TO DAY),
           FLOOR("t" TO HOUR),
           FLOOR("t" TO MINUTE),
           FLOOR("t" TO SECOND),
           CEIL("t" TO YEAR),
           CEIL("t" TO MONTH),
           CEIL("t" TO DAY),
           CEIL("t" TO HOUR),
           CEIL("t" TO MINUTE),
           CEIL("t" TO SECOND),
           CEIL(FLOOR("t" TO HOUR) TO HOUR),
           STEP("t" BY INTERVAL '15' MINUTE),
           STEP("t" BY INTERVAL '7' SECOND),
           STEP("t" BY INTERVAL '8' HOUR),
           STEP("t" BY INTERVAL '5' DAY)
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {floor_year: '2024-01-01 00:00:00.000', floor_month: '2024-11-01 00:00:00.000', floor_day: '2024-11-30 00:00:00.000', floor_hour: '2024-11-30 22:00:00.000', floor_minute: '2024-11-30 22:47:00.000', floor_second: '2024-11-30 22:47:38.000', ceil_year: '2025-01-01 00:00:00.000', ceil_month: '2024-12-01 00:00:00.000', ceil_day: '2024-12-01 00:00:00.000', ceil_hour: '2024-11-30 23:00:00.000', ceil_minute: '2024-11-30 22:48:00.000', ceil_second: '2024-11-30 22:47:39.000', ceil_of_whole: '2024-11-30 22:00:00.000', quarter: '2024-11-30 22:45:00.000', seven_seconds: '2024-11-30 22:47:36.000', eight_hours: '2024-11-30 16:00:00.000', five_days: '2024-11-28 00:00:00.000'}
  errors: []
why: >
  STEP counts its multiples from 1970-01-01 00:00:00, so steps of seven seconds or five days do not begin with
  a minute or a month.
