id: x14-using-twice
title: Three streams can be joined with USING
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: item, type: VARCHAR(5), path: $.item}
    - {name: price, type: INTEGER, path: $.price}
    - {name: shelf, type: INTEGER, path: $.shelf}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"item":"jam","price":3,"shelf":9}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"item":"tea","price":2}'}
    - {at: '2026-05-16 08:00:03.000', data: '{"item":"salt","shelf":4}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "ITEMS" ("item" VARCHAR(5));
  CREATE OR REPLACE PUMP "I" AS INSERT INTO "ITEMS" SELECT STREAM "item" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "PRICES" ("item" VARCHAR(5), "price" INTEGER);
  CREATE OR REPLACE PUMP "P" AS INSERT INTO "PRICES" SELECT STREAM "item", "price" FROM "SOURCE_SQL_STREAM_001" WHERE "price" > 0;
  CREATE OR REPLACE STREAM "SHELVES" ("item" VARCHAR(5), "shelf" INTEGER);
  CREATE OR REPLACE PUMP "S" AS INSERT INTO "SHELVES" SELECT STREAM "item", "shelf" FROM "SOURCE_SQL_STREAM_001" WHERE "shelf" > 0;
  CREATE OR REPLACE STREAM "SIGNS" ("item" VARCHAR(5), "price" INTEGER, "shelf" INTEGER);
  CREATE OR REPLACE PUMP "PAINT" AS INSERT INTO "SIGNS"
    SELECT STREAM "item", "price", "shelf" FROM "ITEMS" JOIN "PRICES" USING ("item") JOIN "SHELVES" USING ("item");
expected:
  streams:
    SIGNS:
      order: exact
      rows:
        - {item: jam, price: 3, shelf: 9}
  errors: []
