id: v37-interval-with-too-many-digits
title: An interval has two digits before its unit
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: 'n', type: INTEGER, path: $.n}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"n":1}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("t" TIMESTAMP);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           s.ROWTIME + INTERVAL '120' SECOND
    FROM "SOURCE_SQL_STREAM_001" AS s;
expected:
  refused: "'120' exceeds the leading precision of the interval"
why: >
  The right form is INTERVAL '120' SECOND(3), or INTERVAL '2' MINUTE.
