id: v38-difference-without-a-unit
title: The difference of two times needs a unit
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: a, type: TIMESTAMP, path: $.a}
    - {name: b, type: TIMESTAMP, path: $.b}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"a":"2024-09-12 08:00:00","b":"2024-09-12 08:06:15"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("n" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           1
    FROM "SOURCE_SQL_STREAM_001"
    WHERE "b" - "a" > INTERVAL '5' MINUTE;
expected:
  refused: the difference of two times needs a unit
