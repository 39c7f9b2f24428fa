id: t68-window-before-the-row
title: A window cannot end before the current row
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
  CREATE OR REPLACE STREAM "OUT1" ("n" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM COUNT(*) OVER (ROWS BETWEEN 5 PRECEDING AND 2 PRECEDING) FROM "SOURCE_SQL_STREAM_001";
expected:
  refused: a window frame must end at CURRENT ROW
