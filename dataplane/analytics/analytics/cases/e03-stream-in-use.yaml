id: e03-stream-in-use
title: A stream cannot be redefined after a pump uses it
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: desk, type: INTEGER, path: $.desk}
sql: |
  CREATE OR REPLACE STREAM "VISITS" ("desk" INTEGER);
  CREATE OR REPLACE PUMP "COUNTER" AS INSERT INTO "VISITS" SELECT STREAM "desk" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "VISITS" ("desk" INTEGER, "guest" VARCHAR(10));
expected:
  refused: the stream VISITS is in use by a pump
