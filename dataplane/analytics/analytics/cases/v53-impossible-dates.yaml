id: v53-impossible-dates
title: A date that does not exist is not read
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: day, type: VARCHAR(12), path: $.day}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"day":"2024-02-29"}'}
    - {at: '2024-09-12 07:30:02.000', data: '{"day":"2024-02-30"}'}
    - {at: '2024-09-12 07:30:03.000', data: '{"day":"2024-13-01"}'}
    - {at: '2024-09-12 07:30:04.000', data: '{"day":"someday"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("day" TIMESTAMP);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           CHAR_TO_TIMESTAMP('yyyy-MM-dd', "day")
    FROM "SOURCE_SQL_STREAM_001"
    WHERE CHAR_TO_TIMESTAMP('yyyy-MM-dd', "day") IS NOT NULL;
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {day: '2024-02-29 00:00:00.000'}
  errors:
    - {pump: P1, rowtime: '2024-09-12 07:30:02.000'}
    - {pump: P1, rowtime: '2024-09-12 07:30:03.000'}
    - {pump: P1, rowtime: '2024-09-12 07:30:04.000'}
why: >
  Each part has to be in its range, and February has no 30th day. The function then has no result, which is
  an error.
