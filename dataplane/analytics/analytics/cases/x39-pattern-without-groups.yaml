id: x39-pattern-without-groups
title: REGEX_LOG_PARSE needs a group in its pattern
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
    SELECT STREAM "mood" FROM (SELECT STREAM REGEX_LOG_PARSE(CAST("mood" AS VARCHAR(9)), '[0-9]+') AS r, "mood" FROM "SOURCE_SQL_STREAM_001") AS q;
expected:
  refused: the regular expression has no groups
why: >
  Each group becomes a column, so this record would have none.
