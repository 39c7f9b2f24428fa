id: t15-start-of-the-window
title: A group can have the time of its start
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: car, type: INTEGER, path: $.car}
  records:
    - {at: '2025-03-09 08:00:10.000', data: '{"car":1}'}
    - {at: '2025-03-09 08:00:40.000', data: '{"car":2}'}
    - {at: '2025-03-09 08:02:10.000', data: '{"car":3}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "STARTS" ("n" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "STARTS"
    SELECT STREAM STEP(s.ROWTIME BY INTERVAL '60' SECOND) AS ROWTIME, COUNT(*) FROM "SOURCE_SQL_STREAM_001" AS s
    GROUP BY STEP(s.ROWTIME BY INTERVAL '60' SECOND);
expected:
  streams:
    STARTS:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:00:00.000', 'n': 2}
        - {'@rowtime': '2025-03-09 08:02:00.000', 'n': 1}
  errors: []
