id: x48-two-wrong-values
title: A record with two wrong values is one error
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: apples, type: INTEGER, path: $.apples}
    - {name: plums, type: INTEGER, path: $.plums}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"apples":"some","plums":"many"}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"apples":4,"plums":9}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "FRUIT" ("apples" INTEGER);
  CREATE OR REPLACE PUMP "PICK" AS INSERT INTO "FRUIT" SELECT STREAM "apples" FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    FRUIT:
      order: exact
      rows:
        - {apples: 4}
  errors:
    - {record: 1}
