id: t02-arrival-time-in-a-column
title: The arrival time goes to later streams in a column
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: gate, type: VARCHAR(2), path: $.gate}
  records:
    - {at: '2025-03-09 08:00:30.000', arrived: '2025-03-09 08:00:29.500', data: '{"gate":"g1"}'}
    - {at: '2025-03-09 08:01:02.000', arrived: '2025-03-09 08:00:58.000', data: '{"gate":"g1"}'}
    - {at: '2025-03-09 08:01:10.000', arrived: '2025-03-09 08:01:09.000', data: '{"gate":"g1"}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "PASSES" ("gate" VARCHAR(2), "arrived" TIMESTAMP);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "PASSES" SELECT STREAM "gate", APPROXIMATE_ARRIVAL_TIME FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "PER_MINUTE" ("arrived" TIMESTAMP, "n" INTEGER);
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "PER_MINUTE"
    SELECT STREAM FLOOR("arrived" TO MINUTE), COUNT(*) FROM "PASSES" AS p
    GROUP BY FLOOR(p.ROWTIME TO MINUTE), FLOOR("arrived" TO MINUTE);
expected:
  streams:
    PASSES:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:00:30.000', gate: g1, arrived: '2025-03-09 08:00:29.500'}
        - {'@rowtime': '2025-03-09 08:01:02.000', gate: g1, arrived: '2025-03-09 08:00:58.000'}
        - {'@rowtime': '2025-03-09 08:01:10.000', gate: g1, arrived: '2025-03-09 08:01:09.000'}
    PER_MINUTE:
      order: any
      rows:
        - {'@rowtime': '2025-03-09 08:01:00.000', arrived: '2025-03-09 08:00:00.000', 'n': 1}
        - {'@rowtime': '2025-03-09 08:02:00.000', arrived: '2025-03-09 08:00:00.000', 'n': 1}
        - {'@rowtime': '2025-03-09 08:02:00.000', arrived: '2025-03-09 08:01:00.000', 'n': 1}
  errors: []
why: >
  Only the input stream has APPROXIMATE_ARRIVAL_TIME, so the first pump copies it. ROWTIME needs no copy.
