id: v35-difference-in-two-units
title: The difference of two times in several units
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: a, type: TIMESTAMP, path: $.a}
    - {name: b, type: TIMESTAMP, path: $.b}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"a":"2024-09-12 08:00:00","b":"2024-09-14 08:06:15"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("minutes" VARCHAR(9), "days" VARCHAR(12));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           CAST((TIME '14:10:05' - TIME '14:03:50') MINUTE TO SECOND AS VARCHAR(9)),
           CAST(("b" - "a") DAY TO SECOND AS VARCHAR(12))
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {minutes: '+6:15', days: '+2 00:06:15'}
  errors: []
