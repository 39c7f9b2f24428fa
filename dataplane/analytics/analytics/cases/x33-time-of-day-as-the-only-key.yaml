id: x33-time-of-day-as-the-only-key
title: The time of day does not end a group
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
    SELECT STREAM COUNT(*) FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY FLOOR(CAST(s.ROWTIME AS TIME) TO HOUR);
expected:
  refused: the groups would never end, because no key is monotonic in time
why: >
  The time of day starts again at midnight.
