id: t75-item-column-in-capitals
title: Table functions take column names as written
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
  CREATE OR REPLACE STREAM "OUT1" ("n" BIGINT);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM ITEM_COUNT FROM TABLE(TOP_K_ITEMS_TUMBLING(CURSOR(SELECT STREAM * FROM "SOURCE_SQL_STREAM_001"), 'K', 5, 60));
expected:
  refused: CURSOR has no column K
why: >
  The column is named k.
