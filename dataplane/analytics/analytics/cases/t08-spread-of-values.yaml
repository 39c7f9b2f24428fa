id: t08-spread-of-values
title: Variance and standard deviation
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: jump, type: DOUBLE, path: $.jump}
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"jump":3}'}
    - {at: '2025-03-09 08:00:02.000', data: '{"jump":7}'}
    - {at: '2025-03-09 08:00:03.000', data: '{"jump":null}'}
    - {at: '2025-03-09 08:00:04.000', data: '{"jump":7}'}
    - {at: '2025-03-09 08:00:05.000', data: '{"jump":19}'}
    - {at: '2025-03-09 08:00:31.000', data: '{"jump":5}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("var_samp" DOUBLE, "var_pop" DOUBLE, "dev_samp" DOUBLE, "dev_pop" DOUBLE);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM VAR_SAMP("jump"), VAR_POP("jump"), STDDEV_SAMP("jump"), STDDEV_POP("jump") FROM "SOURCE_SQL_STREAM_001" AS s
    GROUP BY FLOOR((s.ROWTIME - TIMESTAMP '1970-01-01 00:00:00') SECOND / 10 TO SECOND);
  CREATE OR REPLACE STREAM "SLIDING" ("jump" DOUBLE, "var_samp" DOUBLE);
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "SLIDING"
    SELECT STREAM "jump", VAR_SAMP("jump") OVER (ROWS 1 PRECEDING) FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {var_samp: 48.0, var_pop: 36.0, dev_samp: 6.928203230275509, dev_pop: 6.0}
        - {var_samp: null, var_pop: 0.0, dev_samp: null, dev_pop: 0.0}
    SLIDING:
      order: exact
      rows:
        - {jump: 3.0, var_samp: null}
        - {jump: 7.0, var_samp: 8.0}
        - {jump: null, var_samp: null}
        - {jump: 7.0, var_samp: null}
        - {jump: 19.0, var_samp: 72.0}
        - {jump: 5.0, var_samp: 98.0}
  errors: []
why: >
  The mean of 3, 7, 7 and 19 is 9, and the squares of the differences add up to 144. The NULL is ignored. One
  value has no VAR_SAMP.
