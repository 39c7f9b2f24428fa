id: v49-quoted-part-of-a-regular-expression
title: A regular expression can have a quoted part, as in Java
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: s, type: VARCHAR(30), path: $.s}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"s":"3*4"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("s" VARCHAR(30));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           REGEX_REPLACE("s", '\Q*\E', ' x ', 1, 0)
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {s: '3 x 4'}
  errors: []
why: >
  Everything between \Q and \E is text, so the star repeats nothing.
