id: t41-totals-between-rows
title: A pump with totals writes to the stream of another pump
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: till, type: INTEGER, path: $.till}
    - {name: sum, type: INTEGER, path: $.sum}
  records:
    - {at: '2025-03-09 08:00:10.000', data: '{"till":1,"sum":5}'}
    - {at: '2025-03-09 08:00:50.000', data: '{"till":2,"sum":6}'}
    - {at: '2025-03-09 08:01:20.000', data: '{"till":1,"sum":7}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "JOURNAL" ("text" VARCHAR(5), "sum" INTEGER);
  CREATE OR REPLACE PUMP "ROWS" AS INSERT INTO "JOURNAL" SELECT STREAM 'sale', "sum" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE PUMP "TOTALS" AS INSERT INTO "JOURNAL"
    SELECT STREAM 'total', SUM("sum") FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY STEP(s.ROWTIME BY INTERVAL '1' MINUTE);
  CREATE OR REPLACE PUMP "NEVER" AS INSERT INTO "JOURNAL" SELECT STREAM 'none', "sum" FROM "SOURCE_SQL_STREAM_001" WHERE "sum" < 0;
  CREATE OR REPLACE STREAM "COPY" ("text" VARCHAR(5), "lines" INTEGER);
  CREATE OR REPLACE PUMP "C" AS INSERT INTO "COPY" SELECT STREAM "text", COUNT(*) OVER (ROWS 9 PRECEDING) FROM "JOURNAL";
expected:
  streams:
    JOURNAL:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:00:10.000', text: sale, sum: 5}
        - {'@rowtime': '2025-03-09 08:00:50.000', text: sale, sum: 6}
        - {'@rowtime': '2025-03-09 08:01:00.000', text: total, sum: 11}
        - {'@rowtime': '2025-03-09 08:01:20.000', text: sale, sum: 7}
        - {'@rowtime': '2025-03-09 08:02:00.000', text: total, sum: 7}
    COPY:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:00:10.000', text: sale, lines: 1}
        - {'@rowtime': '2025-03-09 08:00:50.000', text: sale, lines: 2}
        - {'@rowtime': '2025-03-09 08:01:00.000', text: total, lines: 3}
        - {'@rowtime': '2025-03-09 08:01:20.000', text: sale, lines: 4}
        - {'@rowtime': '2025-03-09 08:02:00.000', text: total, lines: 5}
  errors: []
why: >
  Rows of several pumps are merged by ROWTIME, so none of them is late. A pump without rows does not hold back
  the others.
