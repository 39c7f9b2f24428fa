id: x57-two-lengths-of-windows
title: A window of ten seconds beside the minute of a subquery
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: n, type: INTEGER, path: $.n}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"n":1}'}
    - {at: '2026-05-16 08:00:12.000', data: '{"n":1}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "O" ("minute" TIMESTAMP, "n" INTEGER);
  CREATE OR REPLACE PUMP "P" AS INSERT INTO "O"
    SELECT STREAM q."minute", COUNT(*) FROM (SELECT STREAM FLOOR(s.ROWTIME TO MINUTE) AS "minute", "n" FROM "SOURCE_SQL_STREAM_001" AS s) AS q
    GROUP BY q."minute", STEP(q.ROWTIME BY INTERVAL '10' SECOND);
expected:
  streams:
    O:
      order: exact
      rows:
        - {'@rowtime': '2026-05-16 08:00:10.000', minute: '2026-05-16 08:00:00.000', n: 1}
        - {'@rowtime': '2026-05-16 08:00:20.000', minute: '2026-05-16 08:00:00.000', n: 1}
  errors: []
why: >
  The shortest window ends the groups.
