id: v20-time-for-a-text-column
title: A time is not converted to a text implicitly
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
  CREATE OR REPLACE STREAM "OUT1" ("moment" VARCHAR(30));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1" SELECT STREAM s.ROWTIME FROM "SOURCE_SQL_STREAM_001" AS s;
expected:
  refused: moment is of type VARCHAR(30), and its value of type TIMESTAMP
why: >
  The query has to convert it, for example with TIMESTAMP_TO_CHAR.
