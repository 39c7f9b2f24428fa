id: v16-numbers-too-large
title: A number that does not fit makes an error row
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: i, type: INTEGER, path: $.i}
    - {name: long, type: BIGINT, path: $.long}
    - {name: d, type: DOUBLE, path: $.d}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"i":2147483647,"long":9000000000000000000,"d":1000.5}'}
    - {at: '2024-09-12 07:30:02.000', data: '{"i":1,"long":2,"d":3.5}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "SUM" ("x" INTEGER);
  CREATE OR REPLACE PUMP "SUM_PUMP" AS INSERT INTO "SUM" SELECT STREAM "i" + 1 FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "PRODUCT" ("x" BIGINT);
  CREATE OR REPLACE PUMP "PRODUCT_PUMP" AS INSERT INTO "PRODUCT" SELECT STREAM "long" * 3 FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "NARROWER" ("x" INTEGER);
  CREATE OR REPLACE PUMP "NARROWER_PUMP" AS INSERT INTO "NARROWER" SELECT STREAM "long" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "DIGITS" ("x" DECIMAL(5,2));
  CREATE OR REPLACE PUMP "DIGITS_PUMP" AS INSERT INTO "DIGITS" SELECT STREAM "d" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "CASTED" ("x" TINYINT);
  CREATE OR REPLACE PUMP "CASTED_PUMP" AS INSERT INTO "CASTED" SELECT STREAM CAST("i" AS TINYINT) FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    SUM:
      order: exact
      rows:
        - {x: 2}
    PRODUCT:
      order: exact
      rows:
        - {x: 6}
    NARROWER:
      order: exact
      rows:
        - {x: 2}
    DIGITS:
      order: exact
      rows:
        - {x: 3.5}
    CASTED:
      order: exact
      rows:
        - {x: 1}
  errors:
    - {pump: SUM_PUMP, rowtime: '2024-09-12 07:30:01.000'}
    - {pump: PRODUCT_PUMP, rowtime: '2024-09-12 07:30:01.000'}
    - {pump: NARROWER_PUMP, rowtime: '2024-09-12 07:30:01.000'}
    - {pump: DIGITS_PUMP, rowtime: '2024-09-12 07:30:01.000'}
    - {pump: CASTED_PUMP, rowtime: '2024-09-12 07:30:01.000'}
why: >
  Only the row with the number is lost. Each pump goes on with the next row.
