id: x61-products-of-quotients
title: Products of quotients have many digits on the way
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: a, type: 'DECIMAL(9,2)', path: $.a}
    - {name: b, type: 'DECIMAL(9,2)', path: $.b}
    - {name: n, type: BIGINT, path: $.n}
    - {name: i, type: INTEGER, path: $.n}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"a":100,"b":50,"n":2}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "O" ("x" DOUBLE);
  CREATE OR REPLACE PUMP "P" AS INSERT INTO "O" SELECT STREAM ("a" / "n") / ("b" / "n") FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "O2" ("x" DOUBLE);
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "O2" SELECT STREAM ("a" / "n") * ("b" / "n") FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "O3" ("x" DOUBLE);
  CREATE OR REPLACE PUMP "P3" AS INSERT INTO "O3" SELECT STREAM (1.0 * SUM("n") / COUNT(*)) * (20.0 * SUM("n") / COUNT(*)) FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY FLOOR(s.ROWTIME TO MINUTE);
  CREATE OR REPLACE STREAM "O4" ("x" DOUBLE);
  CREATE OR REPLACE PUMP "P4" AS INSERT INTO "O4" SELECT STREAM 100.0 * "a" / "n" / "b" * "i" * 1.5 FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "O5" ("x" DOUBLE);
  CREATE OR REPLACE PUMP "P5" AS INSERT INTO "O5" SELECT STREAM ("a" / "i") * ("a" / "i") * ("b" / "i") FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    O:
      order: exact
      rows:
        - {x: 2.0}
    O2:
      order: exact
      rows:
        - {x: 1250.0}
    O3:
      order: exact
      rows:
        - {x: 80.0}
    O4:
      order: exact
      rows:
        - {x: 300.0}
    O5:
      order: exact
      rows:
        - {x: 62500.0}
  errors: []
why: >
  Only the result has to fit into its type.
