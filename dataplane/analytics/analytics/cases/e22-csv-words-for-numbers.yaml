id: e22-csv-words-for-numbers
title: A CSV row with a word in a number column is an error, also a header line
input:
  name_prefix: SOURCE_SQL_STREAM
  format: CSV
  column_delimiter: "||"
  row_delimiter: "\n"
  columns:
    - {name: tank, type: VARCHAR(8)}
    - {name: litres, type: INTEGER}
  records:
    - {at: '2031-04-09 08:00:01.000', data: "tank||litres\nT1||40\n"}
    - {at: '2031-04-09 08:00:02.000', data: "T2||full\nT3||65\n"}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "TANKS" ("tank" VARCHAR(8), "litres" INTEGER);
  CREATE OR REPLACE PUMP "COPY" AS INSERT INTO "TANKS" SELECT STREAM "tank", "litres" FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    TANKS:
      order: exact
      rows:
        - {tank: T1, litres: 40}
        - {tank: T3, litres: 65}
  errors:
    - {record: 1}
    - {record: 2}
why: >
  A header line is data. The other rows of the same record are not lost.
