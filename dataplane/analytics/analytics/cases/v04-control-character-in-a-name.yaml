id: v04-control-character-in-a-name
title: A name cannot contain a control character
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
  CREATE OR REPLACE STREAM "OUT1" ("first	word" VARCHAR(10));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1" SELECT STREAM "word" FROM "SOURCE_SQL_STREAM_001";
expected:
  refused: a name cannot contain control characters
