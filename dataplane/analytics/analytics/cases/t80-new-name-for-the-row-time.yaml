id: t80-new-name-for-the-row-time
title: No column can be named ROWTIME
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
  CREATE OR REPLACE STREAM "OUT1" ("t" TIMESTAMP);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM p."ROWTIME" FROM "SOURCE_SQL_STREAM_001" AS p (a, b, "ROWTIME");
expected:
  refused: a column cannot be renamed to ROWTIME
why: >
  The name already belongs to the time of the row.
