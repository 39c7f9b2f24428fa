id: e08-query-without-pump
title: A query outside a pump is refused
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: desk, type: INTEGER, path: $.desk}
sql: |
  SELECT STREAM "desk" FROM "SOURCE_SQL_STREAM_001" WHERE "desk" > 3;
expected:
  refused: A query runs in a pump
