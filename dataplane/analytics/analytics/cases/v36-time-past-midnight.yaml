id: v36-time-past-midnight
title: No TIME is later than the last second of the day
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: t, type: TIME, path: $.t}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"t":"23:30:00"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("t" TIME);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           "t"
    FROM "SOURCE_SQL_STREAM_001"
    WHERE "t" + INTERVAL '1' HOUR > TIME '23:59:59';
expected:
  streams:
    OUT1:
      order: exact
      rows: []
why: >
  TIME ends at 23:59:59.999. The error stream is not compared, because no document says if such a sum starts
  again at midnight or has no result.
