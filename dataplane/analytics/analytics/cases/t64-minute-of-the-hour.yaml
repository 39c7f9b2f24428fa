id: t64-minute-of-the-hour
title: The minute of the hour does not end a group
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
    SELECT STREAM COUNT(*) FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY EXTRACT(MINUTE FROM s.ROWTIME);
expected:
  refused: the groups would never end, because no key is monotonic in time
why: >
  The minute of the hour starts again at 0, so its groups are never complete.
