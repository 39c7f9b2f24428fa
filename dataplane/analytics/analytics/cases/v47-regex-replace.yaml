id: v47-regex-replace
title: REGEX_REPLACE from a start and for one occurrence
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: s, type: VARCHAR(20), path: $.s}
    - {name: none, type: VARCHAR(5), path: $.none}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"s":"banana"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("all" VARCHAR(20), "second" VARCHAR(20), "from_third" VARCHAR(20), "behind" VARCHAR(20), "swapped" VARCHAR(20), "none" VARCHAR(20));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           REGEX_REPLACE("s", 'an', '-', 1, 0),
           REGEX_REPLACE("s", 'a', 'o', 1, 2),
           REGEX_REPLACE("s", 'a', 'o', 3, 1),
           REGEX_REPLACE("s", 'a', 'o', 20, 0),
           REGEX_REPLACE('Doe, Jane', '([A-Za-z]+), ([A-Za-z]+)', '$2 $1', 1, 0),
           REGEX_REPLACE("none", 'a', 'o', 1, 0)
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {all: b--a, second: banona, from_third: banona, behind: banana, swapped: Jane Doe, none: null}
  errors: []
why: >
  Occurrences are counted from the start position. A start behind the end changes nothing.
