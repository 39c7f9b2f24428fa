id: t36-distinct-ignores-the-row-time
title: DISTINCT does not compare ROWTIME
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: user, type: VARCHAR(2), path: $.user}
  records:
    - {at: '2025-03-09 08:00:05.000', data: '{"user":"u1"}'}
    - {at: '2025-03-09 08:00:20.000', data: '{"user":"u1"}'}
    - {at: '2025-03-09 08:00:50.000', data: '{"user":"u2"}'}
    - {at: '2025-03-09 08:01:10.000', data: '{"user":"u1"}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "USERS" ("seen" TIMESTAMP, "user" VARCHAR(2), "minute" TIMESTAMP);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "USERS"
    SELECT STREAM DISTINCT ROWTIME, "user", FLOOR(s.ROWTIME TO MINUTE) FROM "SOURCE_SQL_STREAM_001" AS s;
expected:
  streams:
    USERS:
      order: any
      rows:
        - {user: u1, minute: '2025-03-09 08:00:00.000'}
        - {user: u2, minute: '2025-03-09 08:00:00.000'}
        - {user: u1, minute: '2025-03-09 08:01:00.000'}
  errors: []
why: >
  The rows of u1 in the first minute differ only in ROWTIME, so one of them is removed.
