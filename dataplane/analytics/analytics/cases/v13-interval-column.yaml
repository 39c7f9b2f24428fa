id: v13-interval-column
title: An INTERVAL cannot be the type of a column
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: 'n', type: INTEGER, path: $.n}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"n":1}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("wait" INTERVAL DAY TO SECOND);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1" SELECT STREAM INTERVAL '1 00:00:00' DAY TO SECOND FROM "SOURCE_SQL_STREAM_001";
expected:
  refused: a column cannot be an INTERVAL
