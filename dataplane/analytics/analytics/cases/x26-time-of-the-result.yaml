id: x26-time-of-the-result
title: A group can have the time at which it is written
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: coin, type: INTEGER, path: $.coin}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"coin":2}'}
    - {at: '2026-05-16 08:00:50.000', data: '{"coin":5}'}
    - {at: '2026-05-16 08:01:10.000', data: '{"coin":1}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "COINS" ("coins" INTEGER, "is_later" BOOLEAN);
  CREATE OR REPLACE PUMP "COLLECT" AS INSERT INTO "COINS"
    SELECT STREAM SUM("coin"), CURRENT_ROW_TIMESTAMP > MAX(s.ROWTIME) FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY FLOOR(s.ROWTIME TO MINUTE);
expected:
  streams:
    COINS:
      order: exact
      rows:
        - {coins: 7, is_later: true}
        - {coins: 1, is_later: true}
  errors: []
why: >
  CURRENT_ROW_TIMESTAMP is new for each row, and the row of a group is written after its last coin.
