id: t24-stagger-opens-again
title: A stagger window opens again for the same key
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: oven, type: VARCHAR(2), path: $.oven}
    - {name: heat, type: INTEGER, path: $.heat}
  records:
    - {at: '2025-03-09 08:00:20.000', data: '{"oven":"o1","heat":3}'}
    - {at: '2025-03-09 08:00:30.000', data: '{"oven":"o2","heat":1}'}
    - {at: '2025-03-09 08:00:35.000', data: '{"oven":"o2","heat":2}'}
    - {at: '2025-03-09 08:00:50.000', data: '{"oven":"o1","heat":9}'}
    - {at: '2025-03-09 08:01:10.000', data: '{"oven":"o1","heat":5}'}
    - {at: '2025-03-09 08:01:40.000', data: '{"oven":"o1","heat":7}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("closed" TIMESTAMP, "oven" VARCHAR(2), "first" INTEGER, "last" INTEGER, "most" INTEGER, "sum" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM ROWTIME, "oven", FIRST_VALUE("heat"), LAST_VALUE("heat"), MAX("heat"), SUM("heat") FROM "SOURCE_SQL_STREAM_001"
    WINDOWED BY STAGGER (PARTITION BY "oven" RANGE INTERVAL '1' MINUTE);
  CREATE OR REPLACE STREAM "BUSY" ("oven" VARCHAR(2), "n" INTEGER);
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "BUSY"
    SELECT STREAM "oven", COUNT(*) FROM "SOURCE_SQL_STREAM_001" WHERE "heat" > 3
    WINDOWED BY STAGGER (PARTITION BY "oven" RANGE INTERVAL '1' MINUTE) HAVING COUNT(*) > 1;
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:01:20.000', closed: '2025-03-09 08:01:20.000', oven: o1, first: 3, last: 5, most: 9, sum: 17}
        - {'@rowtime': '2025-03-09 08:01:30.000', closed: '2025-03-09 08:01:30.000', oven: o2, first: 1, last: 2, most: 2, sum: 3}
        - {'@rowtime': '2025-03-09 08:02:40.000', closed: '2025-03-09 08:02:40.000', oven: o1, first: 7, last: 7, most: 7, sum: 7}
    BUSY:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:01:50.000', oven: o1, 'n': 3}
  errors: []
why: >
  The first window of o1 ends a minute after its first row, at 08:01:20. The row at 08:01:40 opens the next
  one. In the other stream, WHERE removes the first row, so the window opens later and also holds the last
  row.
