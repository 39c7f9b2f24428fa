id: v45-trim-without-a-character
title: TRIM removes blanks if no character is given
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: s, type: VARCHAR(20), path: $.s}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"s":"  oak  "}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("left" VARCHAR(20), "right" VARCHAR(20));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           TRIM(LEADING FROM "s") || '|',
           TRIM(TRAILING FROM "s") || '|'
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {left: 'oak  |', right: '  oak|'}
  errors: []
