id: v42-numbers-without-a-result
title: A function without a result makes an error row
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: zero, type: INTEGER, path: $.zero}
    - {name: negative, type: INTEGER, path: $.negative}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"zero":0,"negative":-4}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "REMAINDER" ("x" INTEGER);
  CREATE OR REPLACE PUMP "REMAINDER_PUMP" AS INSERT INTO "REMAINDER" SELECT STREAM MOD(7, "zero") FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "LOG" ("x" DOUBLE);
  CREATE OR REPLACE PUMP "LOG_PUMP" AS INSERT INTO "LOG" SELECT STREAM LN("zero") FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "LOG_TEN" ("x" DOUBLE);
  CREATE OR REPLACE PUMP "LOG_TEN_PUMP" AS INSERT INTO "LOG_TEN" SELECT STREAM LOG10("negative") FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "POWER_OF_ZERO" ("x" DOUBLE);
  CREATE OR REPLACE PUMP "POWER_OF_ZERO_PUMP" AS INSERT INTO "POWER_OF_ZERO" SELECT STREAM POWER("zero", "negative") FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "ROOT" ("x" DOUBLE);
  CREATE OR REPLACE PUMP "ROOT_PUMP" AS INSERT INTO "ROOT" SELECT STREAM POWER("negative", 0.5) FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    REMAINDER:
      order: exact
      rows: []
    LOG:
      order: exact
      rows: []
    LOG_TEN:
      order: exact
      rows: []
    POWER_OF_ZERO:
      order: exact
      rows: []
    ROOT:
      order: exact
      rows: []
  errors:
    - {pump: REMAINDER_PUMP, rowtime: '2024-09-12 07:30:01.000'}
    - {pump: LOG_PUMP, rowtime: '2024-09-12 07:30:01.000'}
    - {pump: LOG_TEN_PUMP, rowtime: '2024-09-12 07:30:01.000'}
    - {pump: POWER_OF_ZERO_PUMP, rowtime: '2024-09-12 07:30:01.000'}
    - {pump: ROOT_PUMP, rowtime: '2024-09-12 07:30:01.000'}
