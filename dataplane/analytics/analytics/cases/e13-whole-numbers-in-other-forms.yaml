id: e13-whole-numbers-in-other-forms
title: A number is converted by its value, not by the way it is written
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: metres, type: INTEGER, path: $.metres}
    - {name: price, type: 'DECIMAL(6,2)', path: $.price}
    - {name: ratio, type: DOUBLE, path: $.ratio}
  records:
    - {at: '2031-04-09 08:00:01.000', data: '{"metres":5.0,"price":7,"ratio":1e-2}'}
    - {at: '2031-04-09 08:00:02.000', data: '{"metres":3e2,"price":1,"ratio":4E1}'}
    - {at: '2031-04-09 08:00:03.000', data: '{"metres":6,"price":2.5e1,"ratio":-0.0}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "NUMBERS" ("metres" INTEGER, "price" DECIMAL(6,2), "ratio" DOUBLE);
  CREATE OR REPLACE PUMP "COPY" AS INSERT INTO "NUMBERS" SELECT STREAM * FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    NUMBERS:
      order: exact
      rows:
        - {metres: 5, price: 7, ratio: 0.01}
        - {metres: 300, price: 1, ratio: 40.0}
        - {metres: 6, price: 25, ratio: 0.0}
  errors: []
why: >
  In JSON, 300 and 3e2 are the same number. It fits INTEGER without a loss, so it is no error.
