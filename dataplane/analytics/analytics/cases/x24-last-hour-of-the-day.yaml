id: x24-last-hour-of-the-day
title: CEIL of a TIME is not later than the end of the day
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: bell, type: TIME, path: $.bell}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"bell":"22:30:00"}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"bell":"23:30:00"}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "BELLS" ("bell" TIME);
  CREATE OR REPLACE PUMP "RING" AS INSERT INTO "BELLS"
    SELECT STREAM "bell" FROM "SOURCE_SQL_STREAM_001" WHERE CEIL("bell" TO HOUR) > TIME '22:59:59';
expected:
  streams:
    BELLS:
      order: exact
      rows:
        - {bell: '22:30:00.000'}
why: >
  The hour after 23:30 begins on the next day, and TIME has no 24:00. The error stream is not compared,
  because no document says if the result is 00:00 or an error.
