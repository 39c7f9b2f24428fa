id: v56-current-time
title: The current time is that of the start, except CURRENT_ROW_TIMESTAMP
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: 'n', type: INTEGER, path: $.n}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"n":1}'}
    - {at: '2024-09-12 07:35:00.000', data: '{"n":2}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("fixed" BOOLEAN, "same" BOOLEAN, "row_is_later" BOOLEAN, "date" BOOLEAN, "time" BOOLEAN);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           LOCALTIMESTAMP < s.ROWTIME,
           CURRENT_TIMESTAMP = LOCALTIMESTAMP,
           CURRENT_ROW_TIMESTAMP > LOCALTIMESTAMP,
           CURRENT_DATE = CAST(LOCALTIMESTAMP AS DATE),
           CURRENT_TIME = LOCALTIME AND LOCALTIME = CAST(LOCALTIMESTAMP AS TIME)
    FROM "SOURCE_SQL_STREAM_001" AS s WHERE "n" = 2;
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {fixed: true, same: true, row_is_later: true, date: true, time: true}
  errors: []
why: >
  The row comes five minutes after the start of the query. LOCALTIMESTAMP has not changed since then.
