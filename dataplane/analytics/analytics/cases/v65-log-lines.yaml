id: v65-log-lines
title: Functions that split log lines
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: line, type: VARCHAR(200), path: $.line}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"line":"10.1.2.3 - ann [12/Sep/2024:07:30:00 +0000] \"GET /map?x=1 HTTP/1.1\" 200 512"}'}
    - {at: '2024-09-12 07:30:02.000', data: '{"line":"GHENT9000BE"}'}
    - {at: '2024-09-12 07:30:03.000', data: '{"line":"oak;elm;ash"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "REQUESTS" ("host" VARCHAR(20), "user" VARCHAR(20), "request" VARCHAR(40), "status" VARCHAR(5), "bytes" VARCHAR(9));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "REQUESTS"
    SELECT STREAM l.r.COLUMN1, l.r.COLUMN3, l.r.COLUMN5, CAST(l.r.COLUMN6 AS VARCHAR(5)), CAST(l.r.COLUMN7 AS VARCHAR(9))
    FROM (SELECT STREAM W3C_LOG_PARSE("line", 'COMMON') FROM "SOURCE_SQL_STREAM_001" WHERE "line" LIKE '%HTTP%') AS l(r);
  CREATE OR REPLACE STREAM "PLACES" ("town" VARCHAR(20), "code" VARCHAR(20), "country" VARCHAR(20));
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "PLACES"
    SELECT STREAM t.r.TOWN, t.r.CODE, t.r.COUNTRY
    FROM (SELECT STREAM FIXED_COLUMN_LOG_PARSE("line", 'TOWN TYPE VARCHAR(5) START 0 FOR 5, CODE TYPE VARCHAR(4) START 5 FOR 4, COUNTRY TYPE VARCHAR(9) START 9') AS r FROM "SOURCE_SQL_STREAM_001" WHERE "line" LIKE 'GHENT%') AS t;
  CREATE OR REPLACE STREAM "TREES" ("one" VARCHAR(20), "three" VARCHAR(20), "named" VARCHAR(20));
  CREATE OR REPLACE PUMP "P3" AS INSERT INTO "TREES"
    SELECT STREAM t.r.COLUMN1, t.r.COLUMN3, t.q.SECOND_TREE
    FROM (SELECT STREAM VARIABLE_COLUMN_LOG_PARSE("line", 3, ';') AS r,
                        VARIABLE_COLUMN_LOG_PARSE("line", 'FIRST_TREE TYPE VARCHAR(9), SECOND_TREE TYPE VARCHAR(9), THIRD_TREE TYPE VARCHAR(9)', ';') AS q
          FROM "SOURCE_SQL_STREAM_001" WHERE "line" LIKE '%;%') AS t;
  CREATE OR REPLACE STREAM "MATCHES" ("tree" VARCHAR(20));
  CREATE OR REPLACE PUMP "P4" AS INSERT INTO "MATCHES"
    SELECT STREAM t.r.COLUMN1 FROM (SELECT STREAM REGEX_LOG_PARSE("line", '([a-z]+);elm') AS r FROM "SOURCE_SQL_STREAM_001" WHERE "line" LIKE '%;%') AS t;
expected:
  streams:
    REQUESTS:
      order: exact
      rows:
        - {host: '10.1.2.3', user: ann, request: 'GET /map?x=1 HTTP/1.1', status: '200', bytes: '512'}
    PLACES:
      order: exact
      rows:
        - {town: GHENT, code: '9000', country: BE}
    TREES:
      order: exact
      rows:
        - {one: oak, three: ash, named: elm}
    MATCHES:
      order: exact
      rows:
        - {tree: null}
  errors: []
why: >
  Columns without names are COLUMN1, COLUMN2 and so on. Positions of fixed columns count from 0. A regular
  expression that does not match the whole line gives a record of NULLs.
