id: v26-char-is-padded
title: CHAR has a fixed length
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
  CREATE OR REPLACE STREAM "OUT1" ("length" INTEGER, "joined" VARCHAR(9), "number" VARCHAR(9), "day" VARCHAR(20), "trimmed" VARCHAR(9), "stored" CHAR(4));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           CHAR_LENGTH(CAST("s" AS CHAR(6))),
           CAST("s" AS CHAR(6)) || '|',
           CAST(7 AS CHAR(3)) || '|',
           CAST(DATE '2024-09-12' AS CHAR(12)) || '|',
           TRIM(CAST("s" AS CHAR(6))) || '|',
           "s"
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {length: 6, joined: 'oak   |', number: '7  |', day: '2024-09-12  |', trimmed: 'oak|', stored: 'oak '}
  errors: []
why: >
  Blanks on the right fill a CHAR value up to its length.
