id: e23-reference-words-for-numbers
title: A word in a number column of a CSV reference table is NULL
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: fruit, type: VARCHAR(8), path: $.fruit}
  records:
    - {at: '2031-04-09 08:00:01.000', data: '{"fruit":"fig"}'}
    - {at: '2031-04-09 08:00:02.000', data: '{"fruit":"lime"}'}
    - {at: '2031-04-09 08:00:03.000', data: '{"fruit":"fruit"}'}
    - {at: '2031-04-09 08:00:04.000', data: '{"fruit":"kiwi"}'}
  clock: '2031-04-09 08:10:00.000'
reference_table:
  name: prices
  format: CSV
  column_delimiter: ","
  row_delimiter: "\n"
  columns:
    - {name: fruit, type: VARCHAR(8)}
    - {name: cents, type: INTEGER}
  data: |
    fruit,cents
    fig,35
    lime,unknown
sql: |
  CREATE OR REPLACE STREAM "OFFERS" ("fruit" VARCHAR(8), "cents" INTEGER);
  CREATE OR REPLACE PUMP "PRICE" AS INSERT INTO "OFFERS"
    SELECT STREAM s."fruit", p."cents" FROM "SOURCE_SQL_STREAM_001" AS s JOIN "prices" AS p ON s."fruit" = p."fruit";
expected:
  streams:
    OFFERS:
      order: exact
      rows:
        - {fruit: fig, cents: 35}
        - {fruit: lime, cents: null}
        - {fruit: fruit, cents: null}
  errors: []
why: >
  The header line is a row of the table, so a fruit with the name "fruit" finds it. The kiwi finds nothing.
