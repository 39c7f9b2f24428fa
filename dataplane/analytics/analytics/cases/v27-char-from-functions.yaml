id: v27-char-from-functions
title: A shorter text in a CHAR column is padded again
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: s, type: VARCHAR(6), path: $.s}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"s":"oak"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("trimmed" CHAR(6), "part" CHAR(6));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           TRIM(CAST("s" AS CHAR(6))),
           SUBSTRING(CAST("s" AS CHAR(6)) FROM 1 FOR 1)
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {trimmed: 'oak   ', part: 'o     '}
  errors: []
why: >
  TRIM and SUBSTRING return shorter texts. The columns have the type CHAR(6), so their values always have six
  characters.
