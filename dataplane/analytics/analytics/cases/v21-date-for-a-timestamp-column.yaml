id: v21-date-for-a-timestamp-column
title: A date is not converted to a timestamp implicitly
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
  CREATE OR REPLACE STREAM "OUT1" ("moment" TIMESTAMP);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1" SELECT STREAM DATE '2024-09-12' FROM "SOURCE_SQL_STREAM_001";
expected:
  refused: moment is of type TIMESTAMP, and its value of type DATE
