id: t20-places-in-a-window
title: Values by their place in the window
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: depth, type: INTEGER, path: $.depth}
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"depth":null}'}
    - {at: '2025-03-09 08:00:02.000', data: '{"depth":10}'}
    - {at: '2025-03-09 08:00:03.000', data: '{"depth":20}'}
    - {at: '2025-03-09 08:00:04.000', data: '{"depth":30}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("second" INTEGER, "last_but_one" INTEGER, "second_known" INTEGER, "first" INTEGER, "same" INTEGER, "last" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM NTH_VALUE("depth", 2) OVER w, NTH_VALUE("depth", 2) FROM LAST OVER w, NTH_VALUE("depth", 2) IGNORE NULLS OVER w,
           FIRST_VALUE("depth") OVER w, NTH_VALUE("depth", 1) FROM FIRST RESPECT NULLS OVER w, LAST_VALUE("depth") OVER w
    FROM "SOURCE_SQL_STREAM_001" WINDOW w AS (ROWS 2 PRECEDING);
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {second: null, last_but_one: null, second_known: null, first: null, same: null, last: null}
        - {second: 10, last_but_one: null, second_known: null, first: null, same: null, last: 10}
        - {second: 10, last_but_one: 10, second_known: 20, first: null, same: null, last: 20}
        - {second: 20, last_but_one: 20, second_known: 20, first: 10, same: 10, last: 30}
  errors: []
why: >
  The window holds three rows. A NULL has a place in it, except with IGNORE NULLS.
