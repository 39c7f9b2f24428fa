id: e40-too-large-for-floating-point
title: Numbers beyond the range of REAL and DOUBLE are errors
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: id, type: INTEGER, path: $.id}
    - {name: single, type: REAL, path: $.single}
    - {name: double, type: DOUBLE, path: $.double}
  records:
    - {at: '2031-04-09 08:00:01.000', data: '{"id":1,"single":1e38,"double":1e308}'}
    - {at: '2031-04-09 08:00:02.000', data: '{"id":2,"single":1e39}'}
    - {at: '2031-04-09 08:00:03.000', data: '{"id":3,"double":1e309}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "GOOD" ("id" INTEGER);
  CREATE OR REPLACE PUMP "COPY" AS INSERT INTO "GOOD" SELECT STREAM "id" FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    GOOD:
      order: exact
      rows:
        - {id: 1}
  errors:
    - {record: 2}
    - {record: 3}
why: >
  The columns must not become infinite.
