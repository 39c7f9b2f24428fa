id: e29-reserved-words-in-quotes
title: Reserved words are names in quotes, and free words are names without them
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: GROUP, type: VARCHAR(8), path: $.group}
    - {name: VALUE, type: INTEGER, path: $.value}
  records:
    - {at: '2031-04-09 08:00:01.000', data: '{"group":"red","value":1}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "TABLE" ("ORDER" VARCHAR(8), step INTEGER, monotonic INTEGER, pump INTEGER, stagger INTEGER,
    windowed INTEGER, first INTEGER, last INTEGER);
  CREATE OR REPLACE PUMP "INSERT" AS INSERT INTO "TABLE"
    SELECT STREAM "GROUP" AS "FROM", "VALUE", "VALUE" + 1, "VALUE" + 2, "VALUE" + 3, "VALUE" + 4, "VALUE" + 5, "VALUE" + 6
    FROM "SOURCE_SQL_STREAM_001" AS "SELECT" WHERE "SELECT"."VALUE" > 0;
  CREATE OR REPLACE STREAM "UNION" (total INTEGER, pump INTEGER);
  CREATE OR REPLACE PUMP pump AS INSERT INTO "UNION"
    SELECT STREAM step + monotonic + stagger + windowed + first + last AS first, t.pump FROM "TABLE" AS t WHERE first < last;
expected:
  streams:
    TABLE:
      order: exact
      rows:
        - {ORDER: red, STEP: 1, MONOTONIC: 2, PUMP: 3, STAGGER: 4, WINDOWED: 5, FIRST: 6, LAST: 7}
    UNION:
      order: exact
      rows:
        - {TOTAL: 25, PUMP: 3}
  errors: []
