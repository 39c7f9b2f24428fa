id: v18-division-by-zero
title: Division by zero makes an error row
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: 'n', type: INTEGER, path: $.n}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"n":0}'}
    - {at: '2024-09-12 07:30:02.000', data: '{"n":4}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "WHOLE" ("x" INTEGER);
  CREATE OR REPLACE PUMP "WHOLE_PUMP" AS INSERT INTO "WHOLE" SELECT STREAM 100 / "n" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "DECIMALS" ("x" DECIMAL(9,2));
  CREATE OR REPLACE PUMP "DECIMALS_PUMP" AS INSERT INTO "DECIMALS" SELECT STREAM 100.0 / "n" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "FLOATS" ("x" DOUBLE);
  CREATE OR REPLACE PUMP "FLOATS_PUMP" AS INSERT INTO "FLOATS" SELECT STREAM 1e2 / "n" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "FILTERED" ("x" INTEGER);
  CREATE OR REPLACE PUMP "FILTERED_PUMP" AS INSERT INTO "FILTERED" SELECT STREAM "n" FROM "SOURCE_SQL_STREAM_001" WHERE 100 / "n" > 5;
  CREATE OR REPLACE STREAM "CHECKED" ("x" INTEGER);
  CREATE OR REPLACE PUMP "CHECKED_PUMP" AS INSERT INTO "CHECKED" SELECT STREAM CASE WHEN "n" = 0 THEN -1 ELSE 100 / "n" END FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    WHOLE:
      order: exact
      rows:
        - {x: 25}
    DECIMALS:
      order: exact
      rows:
        - {x: 25}
    FLOATS:
      order: exact
      rows:
        - {x: 25.0}
    FILTERED:
      order: exact
      rows:
        - {x: 4}
    CHECKED:
      order: exact
      rows:
        - {x: -1}
        - {x: 25}
  errors:
    - {pump: WHOLE_PUMP, rowtime: '2024-09-12 07:30:01.000'}
    - {pump: DECIMALS_PUMP, rowtime: '2024-09-12 07:30:01.000'}
    - {pump: FLOATS_PUMP, rowtime: '2024-09-12 07:30:01.000'}
    - {pump: FILTERED_PUMP, rowtime: '2024-09-12 07:30:01.000'}
why: >
  This holds for all types of numbers, and also in WHERE. CASE calculates only the result that it chooses.
