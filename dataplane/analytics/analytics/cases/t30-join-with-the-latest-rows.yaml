id: t30-join-with-the-latest-rows
title: A join window can have a number of rows
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: kind, type: VARCHAR(5), path: $.kind}
    - {name: item, type: VARCHAR(2), path: $.item}
  records:
    - {at: '2025-03-09 08:00:10.000', data: '{"kind":"price","item":"i1"}'}
    - {at: '2025-03-09 08:00:20.000', data: '{"kind":"price","item":"i2"}'}
    - {at: '2025-03-09 08:00:30.000', data: '{"kind":"price","item":"i3"}'}
    - {at: '2025-03-09 08:00:40.000', data: '{"kind":"price","item":"i4"}'}
    - {at: '2025-03-09 08:00:50.000', data: '{"kind":"price","item":"i5"}'}
    - {at: '2025-03-09 08:05:00.000', data: '{"kind":"order","item":"i1"}'}
    - {at: '2025-03-09 08:05:01.000', data: '{"kind":"order","item":"i5"}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "PRICES" ("item" VARCHAR(2));
  CREATE OR REPLACE PUMP "A" AS INSERT INTO "PRICES" SELECT STREAM "item" FROM "SOURCE_SQL_STREAM_001" WHERE "kind" = 'price';
  CREATE OR REPLACE STREAM "ORDERS" ("item" VARCHAR(2));
  CREATE OR REPLACE PUMP "B" AS INSERT INTO "ORDERS" SELECT STREAM "item" FROM "SOURCE_SQL_STREAM_001" WHERE "kind" = 'order';
  CREATE OR REPLACE STREAM "OUT1" ("item" VARCHAR(2));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM o."item" FROM "ORDERS" AS o JOIN "PRICES" OVER (ROWS 2 PRECEDING) AS p ON o."item" = p."item";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:05:01.000', item: i5}
  errors: []
why: >
  The window keeps the latest prices for any time, and the price of i1 is no longer one of them.
