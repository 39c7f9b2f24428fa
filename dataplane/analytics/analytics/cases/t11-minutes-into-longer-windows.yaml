id: t11-minutes-into-longer-windows
title: Results of one minute are grouped again
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: tram, type: INTEGER, path: $.tram}
  records:
    - {at: '2025-03-09 08:00:10.000', data: '{"tram":1}'}
    - {at: '2025-03-09 08:00:40.000', data: '{"tram":2}'}
    - {at: '2025-03-09 08:01:10.000', data: '{"tram":3}'}
    - {at: '2025-03-09 08:02:30.000', data: '{"tram":4}'}
    - {at: '2025-03-09 08:03:10.000', data: '{"tram":5}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "MINUTES" ("n" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "MINUTES"
    SELECT STREAM COUNT(*) FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY STEP(s.ROWTIME BY INTERVAL '1' MINUTE);
  CREATE OR REPLACE STREAM "LONGER" ("n" INTEGER);
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "LONGER"
    SELECT STREAM SUM("n") FROM "MINUTES" AS m GROUP BY STEP(m.ROWTIME BY INTERVAL '2' MINUTE);
  CREATE OR REPLACE STREAM "CHANGES" ("n" INTEGER, "more" INTEGER);
  CREATE OR REPLACE PUMP "P3" AS INSERT INTO "CHANGES"
    SELECT STREAM "n", "n" - LAG("n", 1, 0) OVER (ROWS 1 PRECEDING) FROM "MINUTES";
expected:
  streams:
    MINUTES:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:01:00.000', 'n': 2}
        - {'@rowtime': '2025-03-09 08:02:00.000', 'n': 1}
        - {'@rowtime': '2025-03-09 08:03:00.000', 'n': 1}
        - {'@rowtime': '2025-03-09 08:04:00.000', 'n': 1}
    LONGER:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:02:00.000', 'n': 2}
        - {'@rowtime': '2025-03-09 08:04:00.000', 'n': 2}
        - {'@rowtime': '2025-03-09 08:06:00.000', 'n': 1}
    CHANGES:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:01:00.000', 'n': 2, more: 2}
        - {'@rowtime': '2025-03-09 08:02:00.000', 'n': 1, more: -1}
        - {'@rowtime': '2025-03-09 08:03:00.000', 'n': 1, more: 0}
        - {'@rowtime': '2025-03-09 08:04:00.000', 'n': 1, more: 0}
  errors: []
why: >
  The result of the minute 08:01 has the time 08:02:00, so it counts for the window that starts then. Only the
  result of the minute 08:00 is in the first long window.
