id: v36-interval-and-fraction
title: An interval multiplied by a number with a fraction
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: a, type: TIMESTAMP, path: $.a}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"a":"2024-09-12 08:00:00"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("longer" TIMESTAMP, "shorter" TIMESTAMP);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           "a" + INTERVAL '10' SECOND * 1.5,
           "a" + INTERVAL '10' SECOND / 2.5
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {longer: '2024-09-12 08:00:15.000', shorter: '2024-09-12 08:00:04.000'}
  errors: []
