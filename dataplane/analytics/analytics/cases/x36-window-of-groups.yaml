id: x36-window-of-groups
title: A window cannot count groups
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
    SELECT STREAM COUNT(*) OVER (GROUPS 1 PRECEDING) FROM "SOURCE_SQL_STREAM_001";
expected:
  refused: a window has RANGE or ROWS, not GROUPS
