id: x32-sorted-times-as-a-key
title: The times of a sorted subquery do not end a group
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
    SELECT STREAM COUNT(*)
    FROM (SELECT STREAM s.ROWTIME AS "asked", "mood" FROM "SOURCE_SQL_STREAM_001" AS s ORDER BY FLOOR(s.ROWTIME TO HOUR), "mood") AS q
    GROUP BY FLOOR(q."asked" TO MINUTE);
expected:
  refused: the groups would never end, because no key is monotonic in time
why: >
  The rows of an hour are sorted by mood, so a minute can come again.
