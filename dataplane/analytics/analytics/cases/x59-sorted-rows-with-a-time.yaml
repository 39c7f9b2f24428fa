id: x59-sorted-rows-with-a-time
title: Sorted rows can have a time of their own
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: x, type: INTEGER, path: $.x}
    - {name: age, type: INTEGER, path: $.age}
  records:
    - {at: '2026-05-16 08:00:11.000', data: '{"x":2,"age":5}'}
    - {at: '2026-05-16 08:00:12.000', data: '{"x":1,"age":8}'}
    - {at: '2026-05-16 08:02:03.000', data: '{"x":3,"age":1}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "O" ("x" INTEGER);
  CREATE OR REPLACE PUMP "P" AS INSERT INTO "O"
    SELECT STREAM FLOOR(s.ROWTIME TO MINUTE) AS ROWTIME, "x" FROM "SOURCE_SQL_STREAM_001" AS s ORDER BY FLOOR(s.ROWTIME TO MINUTE), "x";
  CREATE OR REPLACE STREAM "E" ("x" INTEGER);
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "E"
    SELECT STREAM s.ROWTIME - "age" * INTERVAL '1' SECOND AS ROWTIME, "x" FROM "SOURCE_SQL_STREAM_001" AS s
    ORDER BY s.ROWTIME - "age" * INTERVAL '1' SECOND WITHIN INTERVAL '30' SECOND;
expected:
  streams:
    O:
      order: exact
      rows:
        - {'@rowtime': '2026-05-16 08:00:00.000', x: 1}
        - {'@rowtime': '2026-05-16 08:00:00.000', x: 2}
        - {'@rowtime': '2026-05-16 08:02:00.000', x: 3}
    E:
      order: exact
      rows:
        - {'@rowtime': '2026-05-16 08:00:04.000', x: 1}
        - {'@rowtime': '2026-05-16 08:00:06.000', x: 2}
        - {'@rowtime': '2026-05-16 08:02:02.000', x: 3}
  errors: []
why: >
  The new time is calculated from the time of the source, not from that of the sorted rows.
