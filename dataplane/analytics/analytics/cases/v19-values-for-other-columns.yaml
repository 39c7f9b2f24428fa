id: v19-values-for-other-columns
title: A pump converts numbers and cuts texts
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: d, type: DOUBLE, path: $.d}
    - {name: dec, type: 'DECIMAL(4,1)', path: $.dec}
    - {name: i, type: INTEGER, path: $.i}
    - {name: text, type: VARCHAR(16), path: $.text}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"d":2.6,"dec":-2.6,"i":7,"text":"water mill"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("from_double" INTEGER, "from_decimal" SMALLINT, "to_double" DOUBLE, "to_decimal" DECIMAL(5,2), "short" VARCHAR(5));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           "d",
           "dec",
           "i",
           "i",
           "text"
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {from_double: 3, from_decimal: -3, to_double: 7.0, to_decimal: 7, short: water}
  errors: []
why: >
  A fraction is rounded for an integer column. A text that is too long is cut without an error.
