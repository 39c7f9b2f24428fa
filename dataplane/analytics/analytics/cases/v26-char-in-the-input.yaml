id: v26-char-in-the-input
title: A CHAR column of the input has a fixed length too
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: c, type: CHAR(6), path: $.c}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"c":"oak"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("copy" CHAR(6), "length" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           "c",
           CHAR_LENGTH("c")
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {copy: 'oak   ', length: 6}
  errors: []
