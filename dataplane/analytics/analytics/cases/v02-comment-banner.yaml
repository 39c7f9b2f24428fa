id: v02-comment-banner
title: A comment that begins with a line of slashes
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
  /*//////////////////////
     Copies all words
  //////////////////////*/
  CREATE OR REPLACE STREAM "OUT1" ("word" VARCHAR(10));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1" SELECT STREAM "word" FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {word: mill}
  errors: []
why: >
  The star that opens the comment does not close it together with the next slash.
