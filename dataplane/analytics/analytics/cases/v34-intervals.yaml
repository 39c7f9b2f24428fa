id: v34-intervals
title: Arithmetic with intervals
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: a, type: TIMESTAMP, path: $.a}
    - {name: b, type: TIMESTAMP, path: $.b}
    - {name: none, type: TIMESTAMP, path: $.none}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"a":"2024-09-12 08:00:00","b":"2024-09-12 08:06:15"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("plus" TIMESTAMP, "minus" TIMESTAMP, "interval_first" TIMESTAMP, "three_digits" TIMESTAMP, "fraction" TIMESTAMP, "multiple" TIMESTAMP, "half" VARCHAR(9), "sum" VARCHAR(9), "difference" VARCHAR(9), "is_long" BOOLEAN, "next_day" DATE, "time" TIME, "none" TIMESTAMP);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           "a" + INTERVAL '1 02:30' DAY TO MINUTE,
           "a" - INTERVAL '90' MINUTE,
           INTERVAL '1' HOUR + "a",
           "a" + INTERVAL '600' SECOND(3),
           "a" + INTERVAL '59:59.999' MINUTE TO SECOND(3),
           "a" + 3 * INTERVAL '1 6' DAY TO HOUR,
           CAST(INTERVAL '1 8' DAY TO HOUR / 2 AS VARCHAR(9)),
           CAST(INTERVAL '2' DAY + INTERVAL '1 8' DAY TO HOUR AS VARCHAR(9)),
           CAST(INTERVAL '1' DAY - INTERVAL '2 8' DAY TO HOUR AS VARCHAR(9)),
           ("b" - "a") SECOND > INTERVAL '5' MINUTE,
           DATE '2024-02-28' + INTERVAL '1' DAY,
           TIME '10:00:00' - INTERVAL '1' SECOND,
           "none" + INTERVAL '1' DAY
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {plus: '2024-09-13 10:30:00.000', minus: '2024-09-12 06:30:00.000', interval_first: '2024-09-12 09:00:00.000', three_digits: '2024-09-12 08:10:00.000', fraction: '2024-09-12 08:59:59.999', multiple: '2024-09-16 02:00:00.000', half: '+0 16', sum: '+3 08', difference: '-1 08', is_long: true, next_day: '2024-02-29', time: '09:59:59.000', none: null}
  errors: []
why: >
  The text of an interval begins with its sign. The first unit can have two digits, or as many as the number
  after it says.
