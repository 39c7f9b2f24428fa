id: v01-comments
title: Comments in three forms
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
  /* The first form can have
     several lines and a "quote' of any kind; */
  CREATE OR REPLACE STREAM "OUT1" ("text" VARCHAR(40)); -- the second form; with a semicolon
  create or replace PUMP "P1" as // the third form, which isn't in the standard
  insert INTO "OUT1" Select sTREAM "word" || ' -- // /* ' /* between */ || "word" FROM "SOURCE_SQL_STREAM_001"
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {text: 'mill -- // /* mill'}
  errors: []
why: >
  Keywords can be in any case, and the last semicolon can be missing. Inside a text, the marks of comments are
  ordinary characters.
