id: v33-text-patterns
title: LIKE and SIMILAR TO
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: s, type: VARCHAR(20), path: $.s}
    - {name: id, type: VARCHAR(20), path: $.id}
    - {name: none, type: VARCHAR(5), path: $.none}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"s":"50% off_now","id":"INV-2024"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("any_end" BOOLEAN, "whole" BOOLEAN, "case" BOOLEAN, "one" BOOLEAN, "escaped" BOOLEAN, "escaped_not" BOOLEAN, "backslash" BOOLEAN, "backslash_escape" BOOLEAN, "empty" BOOLEAN, "not_like" BOOLEAN, "null" BOOLEAN, "similar" BOOLEAN, "similar_whole" BOOLEAN, "alternatives" BOOLEAN, "excluded" BOOLEAN, "repeated" BOOLEAN, "plus" BOOLEAN, "plus_not" BOOLEAN, "not_similar" BOOLEAN, "similar_null" BOOLEAN);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           "s" LIKE '50%',
           "s" LIKE 'off',
           "s" LIKE '%OFF%',
           "s" LIKE '__% off_n_w',
           "s" LIKE '50!% off!_now' ESCAPE '!',
           '50 euros' LIKE '50!%' ESCAPE '!',
           'a\b' LIKE 'a\b',
           'a_b' LIKE 'a\_b' ESCAPE '\',
           '' LIKE '%',
           "s" NOT LIKE '%x%',
           "s" LIKE "none",
           "id" SIMILAR TO '[A-Z]{3}-[0-9]{2,4}',
           "id" SIMILAR TO 'INV',
           "id" SIMILAR TO '(ORD|INV)%',
           "id" SIMILAR TO '[^0-9]+2024X?',
           "id" SIMILAR TO 'INV_2*024',
           'a+b' SIMILAR TO 'a!+b' ESCAPE '!',
           'aab' SIMILAR TO 'a!+b' ESCAPE '!',
           "id" NOT SIMILAR TO '[0-9]*',
           "none" SIMILAR TO '%'
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {any_end: true, whole: false, case: false, one: true, escaped: true, escaped_not: false, backslash: true, backslash_escape: true, empty: true, not_like: true, 'null': null, similar: true, similar_whole: false, alternatives: true, excluded: true, repeated: true, plus: true, plus_not: false, not_similar: true, similar_null: null}
  errors: []
why: >
  A pattern has to match the whole text, and letters have to have the same case. There is no escape character
  without ESCAPE.
