id: x37-try-cast
title: TRY_CAST is refused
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
    SELECT STREAM TRY_CAST("mood" AS INTEGER) FROM "SOURCE_SQL_STREAM_001";
expected:
  refused: TRY_CAST("mood" AS INTEGER) is not supported
why: >
  CAST would make an error row where TRY_CAST returns NULL, so one cannot replace the other.
