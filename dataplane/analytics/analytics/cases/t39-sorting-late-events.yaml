id: t39-sorting-late-events
title: ORDER BY ... WITHIN puts late events in order
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: id, type: VARCHAR(1), path: $.id}
    - {name: sent, type: TIMESTAMP, path: $.sent}
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"id":"a","sent":"2025-03-09 07:59:50.0"}'}
    - {at: '2025-03-09 08:00:02.000', data: '{"id":"b","sent":"2025-03-09 07:59:45.0"}'}
    - {at: '2025-03-09 08:00:03.000', data: '{"id":"c","sent":null}'}
    - {at: '2025-03-09 08:00:04.000', data: '{"id":"d","sent":"2025-03-09 07:59:55.0"}'}
    - {at: '2025-03-09 08:00:40.000', data: '{"id":"e","sent":"2025-03-09 08:00:39.0"}'}
sql: |
  CREATE OR REPLACE STREAM "SENT" ("id" VARCHAR(1));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "SENT"
    SELECT STREAM s."sent" AS ROWTIME, s."id" FROM "SOURCE_SQL_STREAM_001" AS s ORDER BY s."sent" WITHIN INTERVAL '10' SECOND;
expected:
  streams:
    SENT:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 07:59:45.000', id: b}
        - {'@rowtime': '2025-03-09 07:59:50.000', id: a}
        - {'@rowtime': '2025-03-09 07:59:55.000', id: d}
why: >
  Rows wait until an event is more than 10 seconds newer. The last row still waits. The row without a time is
  dropped.
