id: t74-arrival-time-later
title: Only the input has an arrival time
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: k, type: VARCHAR(3), path: $.k}
    - {name: v, type: INTEGER, path: $.v}
    - {name: t, type: TIMESTAMP, path: $.t}
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"k":"a","v":1,"t":"2025-03-09 08:00:00.0"}'}
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("t" TIMESTAMP);
  CREATE OR REPLACE STREAM "COPY" ("k" VARCHAR(3));
  CREATE OR REPLACE PUMP "P0" AS INSERT INTO "COPY" SELECT STREAM "k" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM APPROXIMATE_ARRIVAL_TIME FROM "COPY";
expected:
  refused: there is no column APPROXIMATE_ARRIVAL_TIME
