id: e32-columns-of-the-service
title: ROWTIME and APPROXIMATE_ARRIVAL_TIME can be written with and without quotes
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: id, type: INTEGER, path: $.id}
  records:
    - {at: '2031-04-09 08:00:05.000', arrived: '2031-04-09 08:00:01.250', data: '{"id":1}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "TIMES" ("a" TIMESTAMP, "b" TIMESTAMP, "c" TIMESTAMP, "d" TIMESTAMP, "e" TIMESTAMP, "f" TIMESTAMP);
  CREATE OR REPLACE PUMP "COPY" AS INSERT INTO "TIMES"
    SELECT STREAM ROWTIME, "ROWTIME", s."ROWTIME", APPROXIMATE_ARRIVAL_TIME, "APPROXIMATE_ARRIVAL_TIME", s.approximate_arrival_time
    FROM "SOURCE_SQL_STREAM_001" AS s;
expected:
  streams:
    TIMES:
      order: exact
      rows:
        - a: '2031-04-09 08:00:05.000'
          b: '2031-04-09 08:00:05.000'
          c: '2031-04-09 08:00:05.000'
          d: '2031-04-09 08:00:01.250'
          e: '2031-04-09 08:00:01.250'
          f: '2031-04-09 08:00:01.250'
  errors: []
why: >
  The source stream took the record almost four seconds before the application read it.
