id: e42-discovered-decimal
title: An input column of the type DECIMAL(1,1) takes any number
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  columns:
    - {name: weight, type: 'DECIMAL(1,1)', path: $.weight}
  records:
    - {at: '2031-04-09 08:00:01.000', data: '{"weight": 731.125}'}
    - {at: '2031-04-09 08:00:02.000', data: '{"weight": 0.04}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE STREAM "WEIGHTS" ("weight" DECIMAL(9,3));
  CREATE PUMP "COPY" AS INSERT INTO "WEIGHTS" SELECT STREAM "weight" FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    WEIGHTS:
      order: exact
      rows:
        - {weight: 731.125}
        - {weight: 0.040}
  errors: []
why: >
  The discovery of schemas on AWS has given this type to columns with larger numbers, and applications have kept it.
