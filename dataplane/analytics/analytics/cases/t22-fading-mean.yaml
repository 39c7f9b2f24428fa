id: t22-fading-mean
title: EXP_AVG halves the weight with each interval
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: rate, type: DOUBLE, path: $.rate}
  records:
    - {at: '2025-03-09 08:00:00.000', data: '{"rate":10}'}
    - {at: '2025-03-09 08:00:10.000', data: '{"rate":40}'}
    - {at: '2025-03-09 08:00:20.000', data: '{"rate":70}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("mean" DOUBLE);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM EXP_AVG("rate", INTERVAL '10' SECOND) OVER (RANGE INTERVAL '1' MINUTE PRECEDING) FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {mean: 10.0}
        - {mean: 30.0}
        - {mean: 52.857142857142854}
  errors: []
why: >
  The last mean is (10 / 4 + 40 / 2 + 70) / (1 / 4 + 1 / 2 + 1).
