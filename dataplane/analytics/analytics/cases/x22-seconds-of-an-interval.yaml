id: x22-seconds-of-an-interval
title: The seconds of an interval depend on its units
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: start, type: TIMESTAMP, path: $.start}
    - {name: end, type: TIMESTAMP, path: $.end}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"start":"2026-05-16 07:00:00","end":"2026-05-16 07:01:30.250"}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "LAPS" ("seconds" DOUBLE, "backwards" DOUBLE, "minutes" INTEGER, "rest" DOUBLE);
  CREATE OR REPLACE PUMP "MEASURE" AS INSERT INTO "LAPS"
    SELECT STREAM EXTRACT(SECOND FROM ("end" - "start") SECOND),
           EXTRACT(SECOND FROM ("start" - "end") SECOND),
           EXTRACT(MINUTE FROM ("end" - "start") MINUTE TO SECOND),
           EXTRACT(SECOND FROM ("end" - "start") MINUTE TO SECOND)
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    LAPS:
      order: exact
      rows:
        - {seconds: 90.25, backwards: -90.25, minutes: 1, rest: 30.25}
  errors: []
why: >
  An interval in seconds has no minutes, so it has 90 seconds.
