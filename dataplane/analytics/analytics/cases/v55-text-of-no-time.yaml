id: v55-text-of-no-time
title: Only TIMESTAMP_TO_CHAR returns a text for NULL
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: t, type: TIMESTAMP, path: $.t}
    - {name: d, type: DATE, path: $.d}
    - {name: h, type: TIME, path: $.h}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("of_timestamp" VARCHAR(9), "of_date" VARCHAR(9), "of_time" VARCHAR(9));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           TIMESTAMP_TO_CHAR('yyyy', "t"),
           DATE_TO_CHAR('yyyy', "d"),
           TIME_TO_CHAR('HH', "h")
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {of_timestamp: 'null', of_date: null, of_time: null}
  errors: []
why: >
  TIMESTAMP_TO_CHAR returns the text null, a documented exception. All other functions return NULL.
