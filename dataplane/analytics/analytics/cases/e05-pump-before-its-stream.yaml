id: e05-pump-before-its-stream
title: A pump cannot write to a stream that is created later
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: desk, type: INTEGER, path: $.desk}
sql: |
  CREATE OR REPLACE PUMP "COUNTER" AS INSERT INTO "VISITS" SELECT STREAM "desk" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "VISITS" ("desk" INTEGER);
expected:
  refused: the stream VISITS is created later
