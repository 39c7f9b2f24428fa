id: e20-fixed-length-input
title: Input columns of type CHAR are padded with blanks
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: code, type: CHAR(5), path: $.code}
    - {name: paid, type: CHAR(6), path: $.paid}
  records:
    - {at: '2031-04-09 08:00:01.000', data: '{"code":"ab","paid":true}'}
    - {at: '2031-04-09 08:00:02.000', data: '{"code":"abcdefg","paid":false}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "CODES" ("length" INTEGER, "code" VARCHAR(8), "paid" VARCHAR(8));
  CREATE OR REPLACE PUMP "COPY" AS INSERT INTO "CODES"
    SELECT STREAM CHAR_LENGTH("code"), '[' || "code" || ']', '[' || "paid" || ']' FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    CODES:
      order: exact
      rows:
        - {length: 5, code: '[ab   ]', paid: '[true  ]'}
        - {length: 5, code: '[abcde]', paid: '[false ]'}
  errors: []
why: >
  A CHAR(5) always has five characters.
