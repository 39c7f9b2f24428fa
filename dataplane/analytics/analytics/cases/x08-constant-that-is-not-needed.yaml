id: x08-constant-that-is-not-needed
title: A constant that is not needed causes no error
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: guests, type: INTEGER, path: $.guests}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"guests":3}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"guests":6}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "TABLES" ("from" VARCHAR(8), "guests" INTEGER);
  CREATE OR REPLACE PUMP "AND_PUMP" AS INSERT INTO "TABLES"
    SELECT STREAM 'AND', CASE WHEN "guests" > 4 AND 1 / 0 = 1 THEN 1 ELSE 2 END FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE PUMP "COALESCE_PUMP" AS INSERT INTO "TABLES"
    SELECT STREAM 'COALESCE', COALESCE("guests", CAST('none' AS INTEGER), 0) FROM "SOURCE_SQL_STREAM_001" WHERE "guests" < 9;
expected:
  streams:
    TABLES:
      order: any
      rows:
        - {from: AND, guests: 2}
        - {from: COALESCE, guests: 3}
        - {from: COALESCE, guests: 6}
  errors:
    - {pump: AND_PUMP, rowtime: '2026-05-16 08:00:02.000'}
why: >
  AND stops at a false condition, and COALESCE at the first value. Six guests are more than four, so that row
  needs the division by zero.
