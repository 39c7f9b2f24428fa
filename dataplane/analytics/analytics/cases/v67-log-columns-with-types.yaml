id: v67-log-columns-with-types
title: A parsed column has the type that its description names
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: line, type: VARCHAR(60), path: $.line}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"line":"oak  012"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("tree" VARCHAR(9), "twice" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM t.r.TREE, t.r.AGE * 2 FROM (SELECT STREAM FIXED_COLUMN_LOG_PARSE("line", 'TREE TYPE VARCHAR(3) START 0 FOR 3, AGE TYPE INTEGER START 5 FOR 3') AS r FROM "SOURCE_SQL_STREAM_001") AS t;
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {tree: oak, twice: 24}
  errors: []
