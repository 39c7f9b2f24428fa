id: t25-stagger-by-event-time
title: A stagger window for each event time
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: seat, type: INTEGER, path: $.seat}
    - {name: starts, type: TIMESTAMP, path: $.starts}
  records:
    - {at: '2025-03-09 08:00:20.000', data: '{"seat":1,"starts":"2025-03-09 20:00:00.0"}'}
    - {at: '2025-03-09 08:00:50.000', data: '{"seat":2,"starts":"2025-03-09 20:00:00.0"}'}
    - {at: '2025-03-09 08:00:55.000', data: '{"seat":3,"starts":"2025-03-09 18:00:00.0"}'}
    - {at: '2025-03-09 08:01:15.000', data: '{"seat":4,"starts":"2025-03-09 20:00:00.0"}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "TICKETS" ("starts" TIMESTAMP, "seats" INTEGER, "first" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "TICKETS"
    SELECT STREAM "starts", COUNT(*), MIN("seat") FROM "SOURCE_SQL_STREAM_001"
    WINDOWED BY STAGGER (PARTITION BY "starts" RANGE INTERVAL '1' MINUTE);
expected:
  streams:
    TICKETS:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:01:20.000', starts: '2025-03-09 20:00:00.000', seats: 3, first: 1}
        - {'@rowtime': '2025-03-09 08:01:55.000', starts: '2025-03-09 18:00:00.000', seats: 1, first: 3}
  errors: []
why: >
  The keys of a stagger window need not follow the time.
