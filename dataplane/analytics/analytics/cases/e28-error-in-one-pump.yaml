id: e28-error-in-one-pump
title: An error concerns one row of one pump
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: id, type: INTEGER, path: $.id}
    - {name: guests, type: INTEGER, path: $.guests}
  records:
    - {at: '2031-04-09 08:00:01.000', data: '{"id":1,"guests":5}'}
    - {at: '2031-04-09 08:00:02.000', data: '{"id":2,"guests":0}'}
    - {at: '2031-04-09 08:00:03.000', data: '{"id":3,"guests":50}'}
    - {at: '2031-04-09 08:00:04.000', data: '{"id":4,"guests":4}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "LARGE" ("id" INTEGER);
  CREATE OR REPLACE STREAM "LABELS" ("label" VARCHAR(8));
  CREATE OR REPLACE STREAM "SLICES" ("id" INTEGER, "grams" INTEGER);
  CREATE OR REPLACE PUMP "CHOOSE" AS INSERT INTO "LARGE" SELECT STREAM "id" FROM "SOURCE_SQL_STREAM_001" WHERE 100 / "guests" > 10;
  CREATE OR REPLACE PUMP "WRITE" AS INSERT INTO "LABELS" SELECT STREAM 'no. ' || CAST("id" AS VARCHAR(4)) FROM "LARGE";
  CREATE OR REPLACE PUMP "CUT" AS INSERT INTO "SLICES"
    SELECT STREAM "id", CASE WHEN "guests" = 0 THEN 0 ELSE 100 / "guests" END FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    LABELS:
      order: exact
      rows:
        - {'@rowtime': '2031-04-09 08:00:01.000', label: no. 1}
        - {'@rowtime': '2031-04-09 08:00:04.000', label: no. 4}
    SLICES:
      order: exact
      rows:
        - {id: 1, grams: 20}
        - {id: 2, grams: 0}
        - {id: 3, grams: 2}
        - {id: 4, grams: 25}
  errors:
    - {pump: CHOOSE, rowtime: '2031-04-09 08:00:02.000'}
why: >
  CHOOSE divides by zero and loses that row. CUT avoids the division with CASE, which stops at the first match.
