id: e24-reference-json
title: A reference table in JSON
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: room, type: INTEGER, path: $.room}
  records:
    - {at: '2031-04-09 08:00:01.000', data: '{"room":12}'}
    - {at: '2031-04-09 08:00:02.000', data: '{"room":14}'}
    - {at: '2031-04-09 08:00:03.000', data: '{"room":15}'}
  clock: '2031-04-09 08:10:00.000'
reference_table:
  name: ROOMS
  format: JSON
  row_path: $
  columns:
    - {name: NUMBER, type: INTEGER, path: $.number}
    - {name: GUEST, type: VARCHAR(8), path: $.booking.guest}
  data: |
    {"number":12,"booking":{"guest":"Lee"}}
    {"number":14,"booking":{"guest":"Noor"}}
    {"number":14,"booking":{"guest":"Sami"}}
sql: |
  CREATE OR REPLACE STREAM calls (room INTEGER, guest VARCHAR(8));
  CREATE OR REPLACE PUMP ring AS INSERT INTO calls
    SELECT STREAM s."room", guest FROM source_sql_stream_001 AS s JOIN rooms ON s."room" = rooms.number;
expected:
  streams:
    CALLS:
      order: any
      rows:
        - {'@rowtime': '2031-04-09 08:00:01.000', ROOM: 12, GUEST: Lee}
        - {'@rowtime': '2031-04-09 08:00:02.000', ROOM: 14, GUEST: Noor}
        - {'@rowtime': '2031-04-09 08:00:02.000', ROOM: 14, GUEST: Sami}
  errors: []
why: >
  Names in upper case need no quotes. Two matches give two rows.
