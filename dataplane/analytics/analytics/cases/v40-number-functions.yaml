id: v40-number-functions
title: Functions of numbers
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: i, type: INTEGER, path: $.i}
    - {name: d, type: DOUBLE, path: $.d}
    - {name: none, type: DOUBLE, path: $.none}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"i":-17,"d":7.25}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("absolute" INTEGER, "absolute_decimal" DECIMAL(4,1), "remainder" INTEGER, "remainder_of_positive" INTEGER, "ceil" DOUBLE, "floor" DOUBLE, "floor_decimal" INTEGER, "floor_whole" INTEGER, "power" DOUBLE, "root" DOUBLE, "log" DOUBLE, "log_ten" DOUBLE, "step" INTEGER, "step_below_zero" INTEGER, "monotonic" INTEGER, "none" DOUBLE);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           ABS("i"),
           ABS(-2.5),
           MOD("i", 5),
           MOD(17, -5),
           CEIL("d"),
           FLOOR(-"d"),
           FLOOR(-7.25),
           FLOOR("i"),
           POWER(2, 10),
           SQRT(2.25e0),
           LN(EXP(2)),
           LOG10(1000),
           STEP(23 BY 7),
           STEP("i" BY 5),
           MONOTONIC("i"),
           LN("none")
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {absolute: 17, absolute_decimal: 2.5, remainder: -2, remainder_of_positive: 2, ceil: 8.0, floor: -8.0, floor_decimal: -8, floor_whole: -17, power: 1024.0, root: 1.5, log: 2.0, log_ten: 3.0, step: 21, step_below_zero: -20, monotonic: -17, none: null}
  errors: []
why: >
  MOD has the sign of its first argument. FLOOR and STEP go down, also below zero.
