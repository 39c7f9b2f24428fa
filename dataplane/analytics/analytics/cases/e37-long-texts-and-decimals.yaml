id: e37-long-texts-and-decimals
title: A pump cuts long texts, and DECIMAL keeps 19 digits
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: place, type: VARCHAR(16), path: $.place}
    - {name: total, type: 'DECIMAL(19,5)', path: $.total}
  records:
    - {at: '2031-04-09 08:00:01.000', data: '{"place":"northeast corner","total":12345678901234.56789}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "EXACT" ("place" VARCHAR(12), "total" DECIMAL(19,5));
  CREATE OR REPLACE PUMP "COPY" AS INSERT INTO "EXACT" SELECT STREAM "place", "total" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "SHOWN" ("place" VARCHAR(12), "total" VARCHAR(30), "twice" VARCHAR(30));
  CREATE OR REPLACE PUMP "SHOW" AS INSERT INTO "SHOWN"
    SELECT STREAM "place", CAST("total" AS VARCHAR(30)), CAST("total" + "total" AS VARCHAR(30)) FROM "EXACT";
expected:
  streams:
    SHOWN:
      order: exact
      rows:
        - {place: northeast co, total: '12345678901234.56789', twice: '24691357802469.13578'}
  errors: []
