id: x06-window-in-a-window
title: A window function cannot be in another window function
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: pears, type: INTEGER, path: $.pears}
sql: |
  CREATE OR REPLACE STREAM "CRATES" ("before_last" INTEGER);
  CREATE OR REPLACE PUMP "WEIGH" AS INSERT INTO "CRATES"
    SELECT STREAM LAG(LAG("pears") OVER w) OVER w FROM "SOURCE_SQL_STREAM_001" WINDOW w AS (ROWS 5 PRECEDING);
expected:
  refused: LAG cannot have aggregate or window functions
why: >
  LAG("pears", 2) looks two rows back.
