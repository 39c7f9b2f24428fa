id: t12-names-of-the-row-time
title: ROWTIME of a source and of the result
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: bird, type: VARCHAR(5), path: $.bird}
  records:
    - {at: '2025-03-09 08:00:10.000', data: '{"bird":"wren"}'}
    - {at: '2025-03-09 08:00:40.000', data: '{"bird":"robin"}'}
    - {at: '2025-03-09 08:01:20.000', data: '{"bird":"wren"}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "SEEN" ("bird" VARCHAR(5));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "SEEN" SELECT STREAM "bird" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "TIMES" ("a" TIMESTAMP, "b" TIMESTAMP, "c" TIMESTAMP, "d" TIMESTAMP, "e" TIMESTAMP);
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "TIMES"
    SELECT STREAM ROWTIME, "ROWTIME", v.ROWTIME, v."ROWTIME", v.rowtime FROM "SEEN" AS v;
  CREATE OR REPLACE STREAM "MINUTES" ("start" TIMESTAMP, "end" TIMESTAMP, "n" INTEGER);
  CREATE OR REPLACE PUMP "P3" AS INSERT INTO "MINUTES"
    SELECT STREAM FLOOR("SEEN"."ROWTIME" TO MINUTE), "ROWTIME", COUNT(*) FROM "SEEN" GROUP BY FLOOR("SEEN"."ROWTIME" TO MINUTE);
expected:
  streams:
    TIMES:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:00:10.000', a: '2025-03-09 08:00:10.000', b: '2025-03-09 08:00:10.000', c: '2025-03-09 08:00:10.000', d: '2025-03-09 08:00:10.000', e: '2025-03-09 08:00:10.000'}
        - {'@rowtime': '2025-03-09 08:00:40.000', a: '2025-03-09 08:00:40.000', b: '2025-03-09 08:00:40.000', c: '2025-03-09 08:00:40.000', d: '2025-03-09 08:00:40.000', e: '2025-03-09 08:00:40.000'}
        - {'@rowtime': '2025-03-09 08:01:20.000', a: '2025-03-09 08:01:20.000', b: '2025-03-09 08:01:20.000', c: '2025-03-09 08:01:20.000', d: '2025-03-09 08:01:20.000', e: '2025-03-09 08:01:20.000'}
    MINUTES:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:01:00.000', start: '2025-03-09 08:00:00.000', end: '2025-03-09 08:01:00.000', 'n': 2}
        - {'@rowtime': '2025-03-09 08:02:00.000', start: '2025-03-09 08:01:00.000', end: '2025-03-09 08:02:00.000', 'n': 1}
  errors: []
why: >
  The time travels with the rows from pump to pump. ROWTIME without a source is the time of the row that is
  written: for a group, the end of its window.
