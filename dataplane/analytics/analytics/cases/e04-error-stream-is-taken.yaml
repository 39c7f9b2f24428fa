id: e04-error-stream-is-taken
title: The code cannot create the error stream
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: desk, type: INTEGER, path: $.desk}
sql: |
  CREATE OR REPLACE STREAM "error_stream" ("reason" VARCHAR(40));
expected:
  refused: error_stream is the name of the stream for errors
