id: x52-groups-after-a-left-join
title: The time of the left side ends the groups of a LEFT JOIN
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: order, type: INTEGER, path: $.order}
    - {name: gift, type: VARCHAR(5), path: $.gift}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"order":1,"gift":"mug"}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"order":2}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "GIFTS" ("order" INTEGER, "gift" VARCHAR(5));
  CREATE OR REPLACE PUMP "G" AS INSERT INTO "GIFTS" SELECT STREAM "order", "gift" FROM "SOURCE_SQL_STREAM_001" WHERE "gift" IS NOT NULL;
  CREATE OR REPLACE STREAM "MINUTES" ("orders" INTEGER, "gifts" INTEGER);
  CREATE OR REPLACE PUMP "COUNT_GIFTS" AS INSERT INTO "MINUTES"
    SELECT STREAM COUNT(*), COUNT(g."gift")
    FROM "SOURCE_SQL_STREAM_001" AS s LEFT JOIN "GIFTS" OVER (RANGE INTERVAL '1' MINUTE PRECEDING) AS g ON s."order" = g."order"
    GROUP BY FLOOR(s.ROWTIME TO MINUTE);
expected:
  streams:
    MINUTES:
      order: exact
      rows:
        - {'@rowtime': '2026-05-16 08:01:00.000', orders: 2, gifts: 1}
  errors: []
why: >
  The left side has no window, so each of its rows comes out at once, with its own ROWTIME.
