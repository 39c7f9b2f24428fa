id: v99-below-the-smallest-number
title: A result below the smallest number makes an error row
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: 'n', type: BIGINT, path: $.n}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"n":-9223372036854775808}'}
    - {at: '2024-09-12 07:30:02.000', data: '{"n":100000000}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "STEPS" ("x" BIGINT);
  CREATE OR REPLACE PUMP "STEPS_PUMP" AS INSERT INTO "STEPS" SELECT STREAM STEP("n" BY 7) FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "DAYS" ("x" TIMESTAMP);
  CREATE OR REPLACE PUMP "DAYS_PUMP" AS INSERT INTO "DAYS" SELECT STREAM FLOOR(TO_TIMESTAMP("n") TO DAY) FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    STEPS:
      order: exact
      rows:
        - {x: 99999998}
    DAYS:
      order: exact
      rows:
        - {x: '1970-01-02 00:00:00.000'}
  errors:
    - {pump: STEPS_PUMP, rowtime: '2024-09-12 07:30:01.000'}
    - {pump: DAYS_PUMP, rowtime: '2024-09-12 07:30:01.000'}
why: >
  The first number is the smallest BIGINT. The next multiple below it does not fit.
