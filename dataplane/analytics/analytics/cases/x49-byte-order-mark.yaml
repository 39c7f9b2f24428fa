id: x49-byte-order-mark
title: The code can begin with a byte order mark
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: LAMPS, type: INTEGER, path: $.lamps}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"lamps":3}'}
  clock: '2026-05-16 08:30:00.000'
sql: "\uFEFFCREATE OR REPLACE STREAM LIGHTS (LAMPS INTEGER);\n\
  CREATE OR REPLACE PUMP COPY_LAMPS AS INSERT INTO LIGHTS SELECT STREAM LAMPS FROM SOURCE_SQL_STREAM_001;\n"
expected:
  streams:
    LIGHTS:
      order: exact
      rows:
        - {LAMPS: 3}
  errors: []
why: >
  Some editors write this invisible character at the start of a file.
