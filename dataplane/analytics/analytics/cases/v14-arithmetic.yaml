id: v14-arithmetic
title: Arithmetic with integers, decimals and floats
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: i, type: INTEGER, path: $.i}
    - {name: tiny, type: TINYINT, path: $.tiny}
    - {name: small, type: SMALLINT, path: $.small}
    - {name: long, type: BIGINT, path: $.long}
    - {name: none, type: INTEGER, path: $.none}
    - {name: price, type: 'DECIMAL(9,2)', path: $.price}
    - {name: sum, type: 'DECIMAL(18,2)', path: $.sum}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"i":17,"tiny":100,"small":300,"long":5000000000,"price":19.99,"sum":1234567890123456.78}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("left_to_right" INTEGER, "twice_divided" INTEGER, "product_first" INTEGER, "parentheses" INTEGER, "signs" INTEGER, "wider" BIGINT, "small" INTEGER, "with_null" INTEGER, "exact" BOOLEAN, "total" DECIMAL(12,2), "half" DECIMAL(12,2), "half_of_decimal" DECIMAL(12,2), "third" DECIMAL(9,6), "fine_sum" DECIMAL(12,4), "float_wins" DOUBLE, "mixed_case" DECIMAL(5,2), "many_digits" DECIMAL(18,2));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           "i" - 4 - 3,
           "i" / 2 / 3,
           1 + "i" * 2,
           (1 + "i") * 2,
           -"i" + +3,
           "i" * "long",
           "tiny" * "small",
           "i" * "none",
           0.1 + 0.2 = 0.3,
           "price" * 3,
           "i" / 2.0,
           5.0 / 2,
           1.0 / 3,
           "price" + 0.0005,
           "price" * 1e-1,
           CASE WHEN "i" > 20 THEN 1.25 ELSE 2 END,
           "sum" * "sum" / "sum"
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {left_to_right: 10, twice_divided: 2, product_first: 35, parentheses: 36, signs: -14, wider: 85000000000, small: 30000, with_null: null, exact: true, total: 59.97, half: 8.5, half_of_decimal: 2.5, third: 0.333333, fine_sum: 19.9905, float_wins: 1.999, mixed_case: 2, many_digits: 1234567890123456.78}
  errors: []
why: >
  Decimals are exact, and a DOUBLE makes the whole result a DOUBLE. Intermediate results can have more than 18
  digits.
