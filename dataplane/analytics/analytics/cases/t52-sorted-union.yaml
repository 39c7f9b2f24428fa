id: t52-sorted-union
title: ORDER BY after UNION ALL sorts the rows of both queries
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: points, type: INTEGER, path: $.points}
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"points":5}'}
    - {at: '2025-03-09 08:00:01.000', data: '{"points":9}'}
    - {at: '2025-03-09 08:00:02.000', data: '{"points":1}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("from" VARCHAR(6), "points" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM 'first' AS "from", "points" FROM "SOURCE_SQL_STREAM_001"
    UNION ALL
    SELECT STREAM 'second', "points" + 1 FROM "SOURCE_SQL_STREAM_001"
    ORDER BY ROWTIME, "points" DESC;
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {from: second, points: 10}
        - {from: first, points: 9}
        - {from: second, points: 6}
        - {from: first, points: 5}
        - {from: second, points: 2}
        - {from: first, points: 1}
  errors: []
why: >
  Rows of the same time are sorted, wherever they come from.
