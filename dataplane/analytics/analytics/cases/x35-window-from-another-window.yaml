id: x35-window-from-another-window
title: A window cannot extend another window
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: id, type: INTEGER, path: $.id}
    - {name: mood, type: INTEGER, path: $.mood}
sql: |
  CREATE OR REPLACE STREAM "MOODS" ("result" INTEGER);
  CREATE OR REPLACE PUMP "ASK" AS INSERT INTO "MOODS"
    SELECT STREAM COUNT(*) OVER (w ROWS 5 PRECEDING) FROM "SOURCE_SQL_STREAM_001" WINDOW w AS (PARTITION BY "mood" ROWS 9 PRECEDING);
expected:
  refused: a window cannot extend another one
