id: t35-distinct-within-a-minute
title: DISTINCT removes repeated rows of the same minute
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: user, type: VARCHAR(2), path: $.user}
  records:
    - {at: '2025-03-09 08:00:05.000', data: '{"user":"u1"}'}
    - {at: '2025-03-09 08:00:20.000', data: '{"user":"u1"}'}
    - {at: '2025-03-09 08:00:30.000', data: '{"user":null}'}
    - {at: '2025-03-09 08:00:40.000', data: '{"user":null}'}
    - {at: '2025-03-09 08:00:50.000', data: '{"user":"u2"}'}
    - {at: '2025-03-09 08:01:10.000', data: '{"user":"u1"}'}
    - {at: '2025-03-09 08:02:10.000', data: '{"user":"u3"}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "USERS" ("minute" TIMESTAMP, "user" VARCHAR(2));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "USERS" SELECT STREAM DISTINCT FLOOR(s.ROWTIME TO MINUTE), "user" FROM "SOURCE_SQL_STREAM_001" AS s;
  CREATE OR REPLACE STREAM "COUNTS" ("n" INTEGER);
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "COUNTS"
    SELECT STREAM COUNT(*)
    FROM (SELECT STREAM DISTINCT FLOOR(s.ROWTIME TO MINUTE) AS "minute", "user" FROM "SOURCE_SQL_STREAM_001" AS s) AS d
    GROUP BY FLOOR(d.ROWTIME TO MINUTE);
expected:
  streams:
    USERS:
      order: any
      rows:
        - {minute: '2025-03-09 08:00:00.000', user: u1}
        - {minute: '2025-03-09 08:00:00.000', user: null}
        - {minute: '2025-03-09 08:00:00.000', user: u2}
        - {minute: '2025-03-09 08:01:00.000', user: u1}
        - {minute: '2025-03-09 08:02:00.000', user: u3}
    COUNTS:
      order: exact
      rows:
        - {'n': 3}
        - {'n': 1}
        - {'n': 1}
  errors: []
why: >
  DISTINCT takes one NULL to be equal to another. In a subquery, it replaces COUNT(DISTINCT ...), which is not
  supported.
