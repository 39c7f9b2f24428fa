id: t14-own-row-time
title: A query can set the time of its rows
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: swim, type: VARCHAR(1), path: $.swim}
    - {name: stamp, type: TIMESTAMP, path: $.stamp}
  records:
    - {at: '2025-03-09 08:00:10.000', data: '{"swim":"a","stamp":"2025-03-09 07:58:10.0"}'}
    - {at: '2025-03-09 08:00:20.000', data: '{"swim":"b","stamp":"2025-03-09 07:58:50.0"}'}
    - {at: '2025-03-09 08:00:30.000', data: '{"swim":"c","stamp":"2025-03-09 07:58:40.0"}'}
    - {at: '2025-03-09 08:00:40.000', data: '{"swim":"d","stamp":"2025-03-09 07:59:05.0"}'}
sql: |
  CREATE OR REPLACE STREAM "EVENTS" ("swim" VARCHAR(1));
  CREATE OR REPLACE PUMP "E" AS INSERT INTO "EVENTS" SELECT STREAM "stamp" AS ROWTIME, "swim" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "MINUTES" ("n" INTEGER);
  CREATE OR REPLACE PUMP "M" AS INSERT INTO "MINUTES"
    SELECT STREAM COUNT(*) FROM "EVENTS" AS e GROUP BY STEP(e.ROWTIME BY INTERVAL '60' SECOND);
expected:
  streams:
    EVENTS:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 07:58:10.000', swim: a}
        - {'@rowtime': '2025-03-09 07:58:50.000', swim: b}
        - {'@rowtime': '2025-03-09 07:59:05.000', swim: d}
    MINUTES:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 07:59:00.000', 'n': 2}
  errors:
    - {pump: E}
why: >
  The third event is earlier than the one before it. Rows must stay in the order of time, so it becomes an
  error.
