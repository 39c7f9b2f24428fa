id: x07-constant-that-fails
title: A constant that fails makes an error for each row
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: cup, type: INTEGER, path: $.cup}
  records:
    - {at: '2026-05-16 08:00:01.000', data: 'cup 1'}
    - {at: '2026-05-16 08:00:02.000', data: '{"cup":2}'}
    - {at: '2026-05-16 08:00:03.000', data: '{"cup":3}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "CUPS" ("cup" INTEGER, "size" INTEGER);
  CREATE OR REPLACE PUMP "FILL" AS INSERT INTO "CUPS" SELECT STREAM "cup", CAST('n/a' AS INTEGER) FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    CUPS:
      order: exact
      rows: []
  errors:
    - {record: 1}
    - {pump: FILL, rowtime: '2026-05-16 08:00:02.000'}
    - {pump: FILL, rowtime: '2026-05-16 08:00:03.000'}
why: >
  The first record is not JSON, so it gives no row that could fail.
