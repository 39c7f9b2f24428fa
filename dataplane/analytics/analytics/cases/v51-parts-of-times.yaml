id: v51-parts-of-times
title: Parts of times, and times as numbers
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: t, type: TIMESTAMP, path: $.t}
    - {name: millis, type: BIGINT, path: $.millis}
    - {name: none, type: TIMESTAMP, path: $.none}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"t":"2024-11-30 22:47:38.250","millis":1733006860000}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("year" BIGINT, "month" BIGINT, "day" BIGINT, "hour" BIGINT, "minute" BIGINT, "second" DECIMAL(5,3), "of_interval_day" BIGINT, "of_interval_hour" BIGINT, "of_interval_minute" BIGINT, "of_interval_second" DECIMAL(5,3), "of_date" BIGINT, "of_time" BIGINT, "millis" BIGINT, "from_millis" TIMESTAMP, "later_minus_earlier" BIGINT, "of_numbers" BIGINT, "none" BIGINT);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           EXTRACT(YEAR FROM "t"),
           EXTRACT(MONTH FROM "t"),
           EXTRACT(DAY FROM "t"),
           EXTRACT(HOUR FROM "t"),
           EXTRACT(MINUTE FROM "t"),
           EXTRACT(SECOND FROM "t"),
           EXTRACT(DAY FROM INTERVAL '4 05:06:07.125' DAY TO SECOND),
           EXTRACT(HOUR FROM INTERVAL '4 05:06:07.125' DAY TO SECOND),
           EXTRACT(MINUTE FROM INTERVAL '4 05:06:07.125' DAY TO SECOND),
           EXTRACT(SECOND FROM INTERVAL '4 05:06:07.125' DAY TO SECOND),
           EXTRACT(MONTH FROM DATE '2024-02-29'),
           EXTRACT(HOUR FROM TIME '09:10:11'),
           UNIX_TIMESTAMP("t"),
           TO_TIMESTAMP("millis"),
           TSDIFF("t", TO_TIMESTAMP("millis")),
           TSDIFF("millis", UNIX_TIMESTAMP("t")),
           UNIX_TIMESTAMP("none")
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {year: 2024, month: 11, day: 30, hour: 22, minute: 47, second: 38.25, of_interval_day: 4, of_interval_hour: 5, of_interval_minute: 6, of_interval_second: 7.125, of_date: 2, of_time: 9, millis: 1733006858250, from_millis: '2024-11-30 22:47:40.000', later_minus_earlier: 1750, of_numbers: -1750, none: null}
  errors: []
why: >
  Numbers for times count milliseconds, not seconds. TSDIFF subtracts its first argument from the second.
  SECOND has a fraction.
