id: t48-items-of-two-windows
title: Frequent and distinct items of two windows
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: lane, type: INTEGER, path: $.lane}
  records:
    - {at: '2025-03-09 08:00:05.000', data: '{"lane":7}'}
    - {at: '2025-03-09 08:00:10.000', data: '{"lane":7}'}
    - {at: '2025-03-09 08:00:15.000', data: '{"lane":9}'}
    - {at: '2025-03-09 08:00:20.000', data: '{"lane":9}'}
    - {at: '2025-03-09 08:00:25.000', data: '{"lane":9}'}
    - {at: '2025-03-09 08:00:30.000', data: '{"lane":4}'}
    - {at: '2025-03-09 08:01:10.000', data: '{"lane":4}'}
    - {at: '2025-03-09 08:01:20.000', data: '{"lane":4}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "TOP" ("lane" INTEGER, "n" BIGINT);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "TOP"
    SELECT STREAM * FROM TABLE(TOP_K_ITEMS_TUMBLING(CURSOR(SELECT STREAM * FROM "SOURCE_SQL_STREAM_001"), 'lane', 2, 60));
  CREATE OR REPLACE STREAM "LANES" ("n" BIGINT);
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "LANES"
    SELECT STREAM * FROM TABLE(COUNT_DISTINCT_ITEMS_TUMBLING(CURSOR(SELECT STREAM "lane" AS LANE FROM "SOURCE_SQL_STREAM_001"), 'LANE', 60));
expected:
  streams:
    TOP:
      order: any
      rows:
        - {lane: 9, 'n': 3}
        - {lane: 7, 'n': 2}
        - {lane: 4, 'n': 2}
    LANES:
      order: exact
      rows:
        - {'n': 3}
        - {'n': 1}
  errors: []
why: >
  Lane 4 is third in the first minute and alone in the second.
