id: t51-own-time-and-silence
title: Time goes on after a query that sets ROWTIME
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: bike, type: INTEGER, path: $.bike}
  records:
    - {at: '2025-03-09 08:00:10.000', data: '{"bike":1}'}
    - {at: '2025-03-09 08:00:40.000', data: '{"bike":2}'}
    - {at: '2025-03-09 08:02:10.000', data: '{"bike":3}'}
  clock: '2025-03-09 10:00:00.000'
sql: |
  CREATE OR REPLACE STREAM "STARTS" ("n" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "STARTS"
    SELECT STREAM STEP(s.ROWTIME BY INTERVAL '60' SECOND) AS ROWTIME, COUNT(*) FROM "SOURCE_SQL_STREAM_001" AS s
    GROUP BY STEP(s.ROWTIME BY INTERVAL '60' SECOND);
  CREATE OR REPLACE STREAM "HOURS" ("n" INTEGER);
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "HOURS" SELECT STREAM SUM("n") FROM "STARTS" GROUP BY FLOOR("STARTS".ROWTIME TO HOUR);
  CREATE OR REPLACE STREAM "BIKES" ("bike" INTEGER);
  CREATE OR REPLACE PUMP "P3" AS INSERT INTO "BIKES" SELECT STREAM "bike" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE PUMP "P4" AS INSERT INTO "BIKES"
    SELECT STREAM s.ROWTIME AS ROWTIME, "bike" FROM "SOURCE_SQL_STREAM_001" AS s WHERE "bike" > 100;
expected:
  streams:
    HOURS:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 09:00:00.000', 'n': 3}
    BIKES:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:00:10.000', bike: 1}
        - {'@rowtime': '2025-03-09 08:00:40.000', bike: 2}
        - {'@rowtime': '2025-03-09 08:02:10.000', bike: 3}
  errors: []
why: >
  At 10:00, the hour from 08:00 is complete, also if no bike follows. The last pump has no rows, and does not
  hold back those of the pump before it.
