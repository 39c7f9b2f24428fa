id: x03-row-time-from-a-window
title: A window function can set the time of the rows
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: duck, type: INTEGER, path: $.duck}
    - {name: seen, type: TIMESTAMP, path: $.seen}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"duck":1,"seen":"2026-05-16 07:40:10"}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"duck":2,"seen":"2026-05-16 07:40:05"}'}
    - {at: '2026-05-16 08:00:03.000', data: '{"duck":3,"seen":"2026-05-16 07:40:30"}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "DUCKS" ("duck" INTEGER);
  CREATE OR REPLACE PUMP "SEE" AS INSERT INTO "DUCKS"
    SELECT STREAM MAX("seen") OVER (ROWS 9 PRECEDING) AS ROWTIME, "duck" FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    DUCKS:
      order: exact
      rows:
        - {'@rowtime': '2026-05-16 07:40:10.000', duck: 1}
        - {'@rowtime': '2026-05-16 07:40:10.000', duck: 2}
        - {'@rowtime': '2026-05-16 07:40:30.000', duck: 3}
  errors: []
why: >
  The largest time so far never decreases, so the late row 2 is not out of order.
