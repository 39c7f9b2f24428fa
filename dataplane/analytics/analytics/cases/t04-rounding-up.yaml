id: t04-rounding-up
title: A key that rounds up gives the same windows
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: loaf, type: INTEGER, path: $.loaf}
  records:
    - {at: '2025-03-09 08:00:10.000', data: '{"loaf":1}'}
    - {at: '2025-03-09 08:00:15.000', data: '{"loaf":2}'}
    - {at: '2025-03-09 08:01:30.000', data: '{"loaf":3}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "BAKED" ("loaves" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "BAKED"
    SELECT STREAM COUNT(*) FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY CEIL(s.ROWTIME TO MINUTE);
expected:
  streams:
    BAKED:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:01:00.000', loaves: 2}
        - {'@rowtime': '2025-03-09 08:02:00.000', loaves: 1}
  errors: []
why: >
  The result has the time of the end of the minute, as with FLOOR.
