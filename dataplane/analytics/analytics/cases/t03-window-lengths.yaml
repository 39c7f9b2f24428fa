id: t03-window-lengths
title: Windows of any length are counted from 1970
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: bee, type: INTEGER, path: $.bee}
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"bee":1}'}
    - {at: '2025-03-09 08:00:03.000', data: '{"bee":2}'}
    - {at: '2025-03-09 08:00:08.000', data: '{"bee":3}'}
    - {at: '2025-03-09 08:00:40.000', data: '{"bee":4}'}
    - {at: '2025-03-09 08:01:29.999', data: '{"bee":5}'}
    - {at: '2025-03-09 08:01:30.000', data: '{"bee":6}'}
    - {at: '2025-03-09 09:59:59.000', data: '{"bee":7}'}
    - {at: '2025-03-09 10:00:00.000', data: '{"bee":8}'}
  clock: '2025-03-09 13:00:00.000'
sql: |
  CREATE OR REPLACE STREAM "SEVEN_SECONDS" ("bees" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "SEVEN_SECONDS"
    SELECT STREAM COUNT(*) FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY STEP(s.ROWTIME BY INTERVAL '7' SECOND);
  CREATE OR REPLACE STREAM "NINETY_SECONDS" ("bees" INTEGER);
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "NINETY_SECONDS"
    SELECT STREAM COUNT(*) FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY STEP(s.ROWTIME BY INTERVAL '90' SECOND);
  CREATE OR REPLACE STREAM "TWO_HOURS" ("bees" INTEGER);
  CREATE OR REPLACE PUMP "P3" AS INSERT INTO "TWO_HOURS"
    SELECT STREAM COUNT(*) FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY STEP(s.ROWTIME BY INTERVAL '2' HOUR);
  CREATE OR REPLACE STREAM "HOURS" ("bees" INTEGER);
  CREATE OR REPLACE PUMP "P4" AS INSERT INTO "HOURS"
    SELECT STREAM COUNT(*) FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY FLOOR(s.ROWTIME TO HOUR);
  CREATE OR REPLACE STREAM "SHIFTED" ("bees" INTEGER);
  CREATE OR REPLACE PUMP "P5" AS INSERT INTO "SHIFTED"
    SELECT STREAM COUNT(*) FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY FLOOR(s.ROWTIME TO HOUR) - INTERVAL '1' DAY;
expected:
  streams:
    SEVEN_SECONDS:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:00:08.000', bees: 2}
        - {'@rowtime': '2025-03-09 08:00:15.000', bees: 1}
        - {'@rowtime': '2025-03-09 08:00:43.000', bees: 1}
        - {'@rowtime': '2025-03-09 08:01:32.000', bees: 2}
        - {'@rowtime': '2025-03-09 10:00:04.000', bees: 2}
    NINETY_SECONDS:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:01:30.000', bees: 5}
        - {'@rowtime': '2025-03-09 08:03:00.000', bees: 1}
        - {'@rowtime': '2025-03-09 10:00:00.000', bees: 1}
        - {'@rowtime': '2025-03-09 10:01:30.000', bees: 1}
    TWO_HOURS:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 10:00:00.000', bees: 7}
        - {'@rowtime': '2025-03-09 12:00:00.000', bees: 1}
    HOURS:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 09:00:00.000', bees: 6}
        - {'@rowtime': '2025-03-09 10:00:00.000', bees: 1}
        - {'@rowtime': '2025-03-09 11:00:00.000', bees: 1}
    SHIFTED:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 09:00:00.000', bees: 6}
        - {'@rowtime': '2025-03-09 10:00:00.000', bees: 1}
        - {'@rowtime': '2025-03-09 11:00:00.000', bees: 1}
  errors: []
why: >
  A window starts at a multiple of its length since 1970-01-01 00:00:00, also if the length does not divide a
  minute. To subtract a day from the key changes no window.
