id: t28-two-results-of-one-window
title: Two results of the same window can be joined
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: shop, type: VARCHAR(1), path: $.shop}
    - {name: event, type: VARCHAR(5), path: $.event}
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"shop":"a","event":"visit"}'}
    - {at: '2025-03-09 08:00:02.000', data: '{"shop":"a","event":"visit"}'}
    - {at: '2025-03-09 08:00:03.000', data: '{"shop":"a","event":"sale"}'}
    - {at: '2025-03-09 08:00:04.000', data: '{"shop":"b","event":"visit"}'}
    - {at: '2025-03-09 08:00:12.000', data: '{"shop":"a","event":"visit"}'}
    - {at: '2025-03-09 08:00:25.000', data: '{"shop":"a","event":"sale"}'}
    - {at: '2025-03-09 08:00:26.000', data: '{"shop":"b","event":"visit"}'}
    - {at: '2025-03-09 08:00:27.000', data: '{"shop":"b","event":"sale"}'}
    - {at: '2025-03-09 08:00:28.000', data: '{"shop":"b","event":"sale"}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "VISITS" ("shop" VARCHAR(1), "n" INTEGER);
  CREATE OR REPLACE PUMP "V" AS INSERT INTO "VISITS"
    SELECT STREAM "shop", COUNT(*) FROM "SOURCE_SQL_STREAM_001" AS s WHERE "event" = 'visit' GROUP BY "shop", STEP(s.ROWTIME BY INTERVAL '10' SECOND);
  CREATE OR REPLACE STREAM "SALES" ("shop" VARCHAR(1), "n" INTEGER);
  CREATE OR REPLACE PUMP "S" AS INSERT INTO "SALES"
    SELECT STREAM "shop", COUNT(*) FROM "SOURCE_SQL_STREAM_001" AS s WHERE "event" = 'sale' GROUP BY "shop", STEP(s.ROWTIME BY INTERVAL '10' SECOND);

  CREATE OR REPLACE STREAM "RATES" ("shop" VARCHAR(1), "visits" INTEGER, "sales" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "RATES"
    SELECT STREAM v."shop", v."n", b."n" FROM "VISITS" AS v JOIN "SALES" AS b ON v."shop" = b."shop";
  CREATE OR REPLACE STREAM "WITH_COMMA" ("shop" VARCHAR(1), "visits" INTEGER, "sales" INTEGER);
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "WITH_COMMA"
    SELECT STREAM v."shop", v."n", b."n" FROM "VISITS" AS v, "SALES" AS b WHERE v.ROWTIME = b.ROWTIME AND v."shop" = b."shop";
  CREATE OR REPLACE STREAM "ALL_SHOPS" ("shop" VARCHAR(1), "visits" INTEGER, "sales" INTEGER);
  CREATE OR REPLACE PUMP "P3" AS INSERT INTO "ALL_SHOPS"
    SELECT STREAM COALESCE(v."shop", b."shop"), v."n", b."n" FROM "VISITS" AS v FULL OUTER JOIN "SALES" AS b ON v."shop" = b."shop";
expected:
  streams:
    ALL_SHOPS:
      order: any
      rows:
        - {'@rowtime': '2025-03-09 08:00:10.000', shop: a, visits: 2, sales: 1}
        - {'@rowtime': '2025-03-09 08:00:10.000', shop: b, visits: 1, sales: null}
        - {'@rowtime': '2025-03-09 08:00:20.000', shop: a, visits: 1, sales: null}
        - {'@rowtime': '2025-03-09 08:00:30.000', shop: a, visits: null, sales: 1}
        - {'@rowtime': '2025-03-09 08:00:30.000', shop: b, visits: 1, sales: 2}
    RATES:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:00:10.000', shop: a, visits: 2, sales: 1}
        - {'@rowtime': '2025-03-09 08:00:30.000', shop: b, visits: 1, sales: 2}
    WITH_COMMA:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:00:10.000', shop: a, visits: 2, sales: 1}
        - {'@rowtime': '2025-03-09 08:00:30.000', shop: b, visits: 1, sales: 2}
  errors: []
why: >
  Both results have the time of the end of their window. Without OVER, only rows of the same time meet.
