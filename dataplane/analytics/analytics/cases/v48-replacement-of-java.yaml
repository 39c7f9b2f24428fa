id: v48-replacement-of-java
title: The replacement in REGEX_REPLACE follows the rules of Java
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: s, type: VARCHAR(30), path: $.s}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"s":"took 12 seconds"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("group_and_letter" VARCHAR(30), "dollar" VARCHAR(30));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           REGEX_REPLACE("s", '([0-9]+) seconds', '$1s', 1, 0),
           REGEX_REPLACE('7 USD', 'USD', '\$', 1, 0)
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {group_and_letter: took 12s, dollar: '7 $'}
  errors: []
why: >
  The number after $ names a group, and a letter after the number is text. A backslash makes the next
  character text.
