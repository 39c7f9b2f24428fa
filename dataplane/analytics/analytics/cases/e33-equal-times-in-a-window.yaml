id: e33-equal-times-in-a-window
title: A row sees those of the same time that came before it
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: id, type: INTEGER, path: $.id}
  records:
    - {at: '2031-04-09 08:00:00.000', data: '{"id":1}'}
    - {at: '2031-04-09 08:01:00.000', data: '{"id":2}'}
    - {at: '2031-04-09 08:01:00.000', data: '{"id":3}'}
    - {at: '2031-04-09 08:02:00.001', data: '{"id":4}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "COUNTS" ("id" INTEGER, "count" INTEGER, "last" INTEGER);
  CREATE OR REPLACE PUMP "COUNT_ALL" AS INSERT INTO "COUNTS"
    SELECT STREAM "id", COUNT(*) OVER W, MAX("id") OVER W FROM "SOURCE_SQL_STREAM_001"
    WINDOW W AS (RANGE INTERVAL '1' MINUTE PRECEDING);
expected:
  streams:
    COUNTS:
      order: exact
      rows:
        - {id: 1, count: 1, last: 1}
        - {id: 2, count: 2, last: 2}
        - {id: 3, count: 3, last: 3}
        - {id: 4, count: 1, last: 4}
  errors: []
why: >
  Row 1 is exactly at the edge of the windows of rows 2 and 3, and belongs to them. Row 2 does not see row 3,
  which came later at the same time.
