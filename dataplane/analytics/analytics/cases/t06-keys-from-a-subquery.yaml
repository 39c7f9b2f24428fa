id: t06-keys-from-a-subquery
title: Keys can be columns of a subquery
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: line, type: VARCHAR(2), path: $.line}
    - {name: riders, type: INTEGER, path: $.riders}
  records:
    - {at: '2025-03-09 08:00:05.000', data: '{"line":"a","riders":3}'}
    - {at: '2025-03-09 08:00:15.000', data: '{"line":"A","riders":4}'}
    - {at: '2025-03-09 08:00:25.000', data: '{"line":"b","riders":5}'}
    - {at: '2025-03-09 08:01:05.000', data: '{"line":"a","riders":6}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "BY_NAME" ("line" VARCHAR(2), "riders" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "BY_NAME"
    SELECT STREAM tram, SUM("riders") FROM (SELECT STREAM UPPER("line") AS tram, "riders" FROM "SOURCE_SQL_STREAM_001") AS t
    GROUP BY STEP(t.ROWTIME BY INTERVAL '60' SECOND), tram;
  CREATE OR REPLACE STREAM "BY_MINUTE" ("minute" TIMESTAMP, "riders" INTEGER);
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "BY_MINUTE"
    SELECT STREAM "minute", SUM("riders")
    FROM (SELECT STREAM STEP(s.ROWTIME BY INTERVAL '60' SECOND) AS "minute", "riders" FROM "SOURCE_SQL_STREAM_001" AS s) AS t
    GROUP BY "minute";
expected:
  streams:
    BY_NAME:
      order: any
      rows:
        - {'@rowtime': '2025-03-09 08:01:00.000', line: A, riders: 7}
        - {'@rowtime': '2025-03-09 08:01:00.000', line: B, riders: 5}
        - {'@rowtime': '2025-03-09 08:02:00.000', line: A, riders: 6}
    BY_MINUTE:
      order: exact
      rows:
        - {minute: '2025-03-09 08:00:00.000', riders: 12}
        - {minute: '2025-03-09 08:01:00.000', riders: 6}
  errors: []
why: >
  A column of the subquery that follows ROWTIME can end the windows of the outer query.
