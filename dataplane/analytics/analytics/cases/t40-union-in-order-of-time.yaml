id: t40-union-in-order-of-time
title: UNION ALL merges by ROWTIME
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: road, type: VARCHAR(2), path: $.road}
    - {name: kmh, type: INTEGER, path: $.kmh}
  records:
    - {at: '2025-03-09 08:00:10.000', data: '{"road":"a1","kmh":90}'}
    - {at: '2025-03-09 08:00:50.000', data: '{"road":"b7","kmh":30}'}
    - {at: '2025-03-09 08:01:20.000', data: '{"road":"a1","kmh":100}'}
    - {at: '2025-03-09 08:01:30.000', data: '{"road":"b7","kmh":50}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("road" VARCHAR(8), "kmh" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM name, "kmh" FROM (
      SELECT STREAM 'all' AS name, MAX("kmh") AS "kmh" FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY FLOOR(s.ROWTIME TO MINUTE)
      UNION ALL
      SELECT STREAM "road", "kmh" FROM "SOURCE_SQL_STREAM_001"
      UNION ALL
      (SELECT STREAM 'slow', "kmh" + 1 AS other FROM "SOURCE_SQL_STREAM_001" WHERE "kmh" < 40)
    ) WHERE "kmh" <> 50;
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:00:10.000', road: a1, kmh: 90}
        - {'@rowtime': '2025-03-09 08:00:50.000', road: b7, kmh: 30}
        - {'@rowtime': '2025-03-09 08:00:50.000', road: slow, kmh: 31}
        - {'@rowtime': '2025-03-09 08:01:00.000', road: all, kmh: 90}
        - {'@rowtime': '2025-03-09 08:01:20.000', road: a1, kmh: 100}
        - {'@rowtime': '2025-03-09 08:02:00.000', road: all, kmh: 100}
  errors: []
why: >
  The result of the first minute stands between the rows before and after 08:01:00. The columns have the names
  of the first query.
