id: e27-rows-out-of-order
title: A row with a new ROWTIME before that of the last row is an error
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: id, type: INTEGER, path: $.id}
    - {name: happened, type: TIMESTAMP, path: $.happened}
  records:
    - {at: '2031-04-09 08:00:01.000', data: '{"id":1,"happened":"2031-04-09 07:00:00.0"}'}
    - {at: '2031-04-09 08:00:02.000', data: '{"id":2,"happened":"2031-04-09 07:05:00.0"}'}
    - {at: '2031-04-09 08:00:03.000', data: '{"id":3,"happened":"2031-04-09 07:04:59.0"}'}
    - {at: '2031-04-09 08:00:04.000', data: '{"id":4,"happened":"2031-04-09 07:05:00.0"}'}
    - {at: '2031-04-09 08:00:05.000', data: '{"id":5,"happened":"2031-04-09 07:06:00.0"}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "EVENTS" ("id" INTEGER);
  CREATE OR REPLACE PUMP "TIMES" AS INSERT INTO "EVENTS" SELECT STREAM "happened" AS ROWTIME, "id" FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    EVENTS:
      order: exact
      rows:
        - {'@rowtime': '2031-04-09 07:00:00.000', id: 1}
        - {'@rowtime': '2031-04-09 07:05:00.000', id: 2}
        - {'@rowtime': '2031-04-09 07:05:00.000', id: 4}
        - {'@rowtime': '2031-04-09 07:06:00.000', id: 5}
  errors:
    - {pump: TIMES}
why: >
  Equal times are allowed. Only the third row goes back in time.
