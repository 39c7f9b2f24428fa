id: t70-window-in-where
title: WHERE cannot have window functions
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: k, type: VARCHAR(3), path: $.k}
    - {name: v, type: INTEGER, path: $.v}
    - {name: t, type: TIMESTAMP, path: $.t}
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"k":"a","v":1,"t":"2025-03-09 08:00:00.0"}'}
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("k" VARCHAR(3));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM "k" FROM "SOURCE_SQL_STREAM_001" WHERE COUNT(*) OVER (ROWS 5 PRECEDING) > 2;
expected:
  refused: WHERE cannot have aggregate or window functions
why: >
  WHERE comes before the window. A subquery can filter by the result.
