id: t42-queries-in-queries
title: Subqueries without alias, and SELECT without STREAM
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: name, type: VARCHAR(5), path: $.name}
    - {name: Age, type: INTEGER, path: $.Age}
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"name":"Ida","Age":30}'}
    - {at: '2025-03-09 08:00:02.000', data: '{"name":"Max","Age":8}'}
    - {at: '2025-03-09 08:00:03.000', data: '{"name":"Eva","Age":41}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "ADULTS" (name VARCHAR(5), age INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "ADULTS"
    SELECT * FROM (SELECT * FROM (SELECT STREAM "name", "Age" FROM "SOURCE_SQL_STREAM_001") WHERE "Age" >= 18);
  CREATE OR REPLACE STREAM "RENAMED" (years INTEGER, seen TIMESTAMP);
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "RENAMED"
    SELECT ALL p.years, p.ROWTIME FROM "SOURCE_SQL_STREAM_001" AS p (person, years) WHERE person <> 'Max';
  CREATE OR REPLACE STREAM "AGAIN" (name VARCHAR(5), age INTEGER, later INTEGER);
  CREATE OR REPLACE PUMP "P3" AS INSERT INTO "AGAIN" SELECT STREAM a.*, a.age + 1 FROM adults a;
expected:
  streams:
    ADULTS:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:00:01.000', NAME: Ida, AGE: 30}
        - {'@rowtime': '2025-03-09 08:00:03.000', NAME: Eva, AGE: 41}
    RENAMED:
      order: exact
      rows:
        - {YEARS: 30, SEEN: '2025-03-09 08:00:01.000'}
        - {YEARS: 41, SEEN: '2025-03-09 08:00:03.000'}
    AGAIN:
      order: exact
      rows:
        - {NAME: Ida, AGE: 30, LATER: 31}
        - {NAME: Eva, AGE: 41, LATER: 42}
  errors: []
why: >
  A list of names after an alias renames all columns, so that they need no quotes.
