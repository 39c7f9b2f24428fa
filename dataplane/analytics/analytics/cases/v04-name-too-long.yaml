id: v04-name-too-long
title: A name of 129 characters is refused
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: word, type: VARCHAR(10), path: $.word}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"word":"mill"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn" VARCHAR(10));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1" SELECT STREAM "word" FROM "SOURCE_SQL_STREAM_001";
expected:
  refused: a name has at most 128 characters
