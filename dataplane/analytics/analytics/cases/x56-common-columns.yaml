id: x56-common-columns
title: Joins with common columns, one after the other
input:
  name_prefix: SHOP
  format: JSON
  columns:
    - {name: kind, type: VARCHAR(8), path: $.kind}
    - {name: item, type: INTEGER, path: $.item}
    - {name: n, type: INTEGER, path: $.n}
  records:
    - {at: '2026-06-02 10:00:01.000', data: '{"kind":"stock","item":1,"n":5}'}
    - {at: '2026-06-02 10:00:01.000', data: '{"kind":"order","item":1,"n":2}'}
    - {at: '2026-06-02 10:00:01.000', data: '{"kind":"price","item":1,"n":9}'}
  clock: '2026-06-02 10:01:00.000'
sql: |
  CREATE STREAM "STOCK" ("item" INTEGER, "stock" INTEGER);
  CREATE PUMP "A" AS INSERT INTO "STOCK" SELECT STREAM "item", "n" FROM "SHOP_001" WHERE "kind" = 'stock';
  CREATE STREAM "ORDERS" ("ordered" INTEGER, "item" INTEGER);
  CREATE PUMP "B" AS INSERT INTO "ORDERS" SELECT STREAM "n", "item" FROM "SHOP_001" WHERE "kind" = 'order';
  CREATE STREAM "PRICES" ("price" INTEGER, "item" INTEGER);
  CREATE PUMP "C" AS INSERT INTO "PRICES" SELECT STREAM "n", "item" FROM "SHOP_001" WHERE "kind" = 'price';
  CREATE STREAM "ALL_OF_IT" ("item" INTEGER, "price" INTEGER, "ordered" INTEGER, "stock" INTEGER);
  CREATE PUMP "D" AS INSERT INTO "ALL_OF_IT"
    SELECT STREAM * FROM "PRICES" NATURAL JOIN "ORDERS" NATURAL JOIN "STOCK";
  CREATE STREAM "ONE_SIDE" ("ordered" INTEGER, "item" INTEGER);
  CREATE PUMP "E" AS INSERT INTO "ONE_SIDE" SELECT STREAM o.* FROM "STOCK" AS s JOIN "ORDERS" AS o USING ("item");
expected:
  streams:
    ALL_OF_IT:
      order: exact
      rows:
        - {item: 1, price: 9, ordered: 2, stock: 5}
    ONE_SIDE:
      order: exact
      rows:
        - {ordered: 2, item: 1}
  errors: []
why: >
  The common column comes first, and the others follow in the order of the sources. A source with a star has all of its
  own columns.
