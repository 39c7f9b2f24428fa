id: v15-real-has-32-bits
title: REAL has 32 bits
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: r, type: REAL, path: $.r}
    - {name: one, type: REAL, path: $.one}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"r":16777216,"one":1}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("sum" REAL, "cast_first" DOUBLE);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           "r" + "one",
           CAST("r" AS DOUBLE) + CAST("one" AS DOUBLE)
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {sum: 16777216.0, cast_first: 16777217.0}
  errors: []
why: >
  The sum 16777217 needs 25 binary digits. REAL has 24, so the nearest value that fits is 16777216.
