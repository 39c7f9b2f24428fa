id: v30-conditions
title: Conditions with NULL, and the order of their operators
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: t, type: BOOLEAN, path: $.t}
    - {name: f, type: BOOLEAN, path: $.f}
    - {name: u, type: BOOLEAN, path: $.u}
    - {name: 'n', type: INTEGER, path: $.n}
    - {name: none, type: INTEGER, path: $.none}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"t":true,"f":false,"n":5}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("false_and_null" BOOLEAN, "true_and_null" BOOLEAN, "true_or_null" BOOLEAN, "false_or_null" BOOLEAN, "not_null" BOOLEAN, "is_null" BOOLEAN, "is_unknown" BOOLEAN, "is_not_unknown" BOOLEAN, "is_true" BOOLEAN, "is_not_true" BOOLEAN, "is_false" BOOLEAN, "is_not_false" BOOLEAN, "equals_null" BOOLEAN, "not_equal" BOOLEAN, "at_least" BOOLEAN, "distinct" BOOLEAN, "not_distinct" BOOLEAN, "between" BOOLEAN, "not_between" BOOLEAN, "in_list" BOOLEAN, "not_in_list" BOOLEAN, "and_before_or" BOOLEAN, "not_before_and" BOOLEAN, "not_after_equals" BOOLEAN);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           "f" AND "u",
           "t" AND "u",
           "u" OR "t",
           "f" OR "u",
           NOT "u",
           "u" IS NULL,
           "u" IS UNKNOWN,
           "u" IS NOT UNKNOWN,
           "u" IS TRUE,
           "u" IS NOT TRUE,
           "f" IS FALSE,
           "t" IS NOT FALSE,
           "n" = "none",
           "n" != 5,
           "n" >= 5,
           "n" IS DISTINCT FROM "none",
           "none" IS NOT DISTINCT FROM "none",
           "n" BETWEEN 5 AND 7 AND "n" BETWEEN 3 AND 5,
           "n" NOT BETWEEN 1 AND 4,
           "n" IN (1, 5, 9),
           "n" NOT IN (1, 5, 9),
           "t" OR "f" AND "f",
           NOT "f" AND "f",
           NOT "n" = 4
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {false_and_null: false, true_and_null: null, true_or_null: true, false_or_null: null, not_null: null, is_null: true, is_unknown: true, is_not_unknown: false, is_true: false, is_not_true: true, is_false: true, is_not_false: true, equals_null: null, not_equal: false, at_least: true, distinct: true, not_distinct: true, between: true, not_between: true, in_list: true, not_in_list: false, and_before_or: true, not_before_and: false, not_after_equals: true}
  errors: []
why: >
  An unknown condition is NULL. The tests with IS never return NULL. NOT binds more strongly than AND, and AND
  more strongly than OR.
