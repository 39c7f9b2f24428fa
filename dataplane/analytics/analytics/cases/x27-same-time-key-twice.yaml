id: x27-same-time-key-twice
title: The same time key can stand in GROUP BY twice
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
  CREATE OR REPLACE STREAM "COINS" ("minute" TIMESTAMP, "coins" INTEGER);
  CREATE OR REPLACE PUMP "COLLECT" AS INSERT INTO "COINS"
    SELECT STREAM FLOOR(s.ROWTIME TO MINUTE), SUM("coin") FROM "SOURCE_SQL_STREAM_001" AS s
    GROUP BY FLOOR(s.ROWTIME TO MINUTE), FLOOR(s.ROWTIME TO MINUTE);
expected:
  streams:
    COINS:
      order: exact
      rows:
        - {'@rowtime': '2026-05-16 08:01:00.000', minute: '2026-05-16 08:00:00.000', coins: 7}
        - {'@rowtime': '2026-05-16 08:02:00.000', minute: '2026-05-16 08:01:00.000', coins: 1}
  errors: []
