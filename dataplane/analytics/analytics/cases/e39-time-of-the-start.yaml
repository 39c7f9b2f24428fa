id: e39-time-of-the-start
title: LOCALTIMESTAMP is the time of the start in all rows
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: id, type: INTEGER, path: $.id}
  records:
    - {at: '2031-04-09 08:00:05.000', data: '{"id":1}'}
    - {at: '2031-04-09 08:00:25.000', data: '{"id":2}'}
    - {at: '2031-04-09 08:00:45.000', data: '{"id":3}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "SEEN" ("local" TIMESTAMP, "current" TIMESTAMP, "of_row" TIMESTAMP);
  CREATE OR REPLACE PUMP "LOOK" AS INSERT INTO "SEEN"
    SELECT STREAM LOCALTIMESTAMP, CURRENT_TIMESTAMP, ROWTIME FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "MINUTES" ("rows" BIGINT, "is_constant" BOOLEAN, "rowtime_is_constant" BOOLEAN);
  CREATE OR REPLACE PUMP "COMPARE" AS INSERT INTO "MINUTES"
    SELECT STREAM COUNT(*), MIN("local") = MAX("local") AND MIN("current") = MAX("current"), MIN("of_row") = MAX("of_row")
    FROM "SEEN" AS s GROUP BY STEP(s.ROWTIME BY INTERVAL '60' SECOND);
expected:
  streams:
    MINUTES:
      order: exact
      rows:
        - {rows: 3, is_constant: true, rowtime_is_constant: false}
  errors: []
why: >
  Code that takes LOCALTIMESTAMP for the time of a row compares with the start of the application.
