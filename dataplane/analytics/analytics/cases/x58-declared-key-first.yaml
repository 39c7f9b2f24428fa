id: x58-declared-key-first
title: A declared key does not hold back shorter windows
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: n, type: INTEGER, path: $.n}
    - {name: t, type: TIMESTAMP, path: $.t}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"n":1,"t":"2026-05-16 08:00:00"}'}
    - {at: '2026-05-16 08:00:12.000', data: '{"n":1,"t":"2026-05-16 08:00:00"}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "O" ("hour" TIMESTAMP, "n" INTEGER);
  CREATE OR REPLACE PUMP "P" AS INSERT INTO "O"
    SELECT STREAM MONOTONIC(FLOOR("t" TO HOUR)), COUNT(*) FROM "SOURCE_SQL_STREAM_001" AS s
    GROUP BY MONOTONIC(FLOOR("t" TO HOUR)), STEP(s.ROWTIME BY INTERVAL '10' SECOND);
expected:
  streams:
    O:
      order: exact
      rows:
        - {'@rowtime': '2026-05-16 08:00:10.000', n: 1}
        - {'@rowtime': '2026-05-16 08:00:20.000', n: 1}
  errors: []
why: >
  The groups end every ten seconds, although the hour is the first key.
