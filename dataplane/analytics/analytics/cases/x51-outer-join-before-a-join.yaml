id: x51-outer-join-before-a-join
title: A row without a match can still meet a third stream
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: order, type: INTEGER, path: $.order}
    - {name: gift, type: VARCHAR(5), path: $.gift}
    - {name: note, type: VARCHAR(5), path: $.note}
    - {name: is_paid, type: BOOLEAN, path: $.is_paid}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"order":1,"gift":"mug"}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"order":1,"note":"hello"}'}
    - {at: '2026-05-16 08:00:03.000', data: '{"order":1,"is_paid":true}'}
    - {at: '2026-05-16 08:00:04.000', data: '{"order":2,"note":"bye"}'}
    - {at: '2026-05-16 08:00:05.000', data: '{"order":2,"is_paid":true}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "PAID" ("order" INTEGER);
  CREATE OR REPLACE PUMP "P" AS INSERT INTO "PAID" SELECT STREAM "order" FROM "SOURCE_SQL_STREAM_001" WHERE "is_paid";
  CREATE OR REPLACE STREAM "GIFTS" ("order" INTEGER, "gift" VARCHAR(5));
  CREATE OR REPLACE PUMP "G" AS INSERT INTO "GIFTS" SELECT STREAM "order", "gift" FROM "SOURCE_SQL_STREAM_001" WHERE "gift" IS NOT NULL;
  CREATE OR REPLACE STREAM "NOTES" ("order" INTEGER, "note" VARCHAR(5));
  CREATE OR REPLACE PUMP "N" AS INSERT INTO "NOTES" SELECT STREAM "order", "note" FROM "SOURCE_SQL_STREAM_001" WHERE "note" IS NOT NULL;

  CREATE OR REPLACE STREAM "PARCELS" ("order" INTEGER, "gift" VARCHAR(5), "note" VARCHAR(5));
  CREATE OR REPLACE PUMP "PACK" AS INSERT INTO "PARCELS"
    SELECT STREAM p."order", g."gift", n."note"
    FROM "PAID" AS p LEFT JOIN "GIFTS" OVER w AS g ON p."order" = g."order" LEFT JOIN "NOTES" OVER w AS n ON p."order" = n."order"
    WINDOW w AS (RANGE INTERVAL '1' MINUTE PRECEDING);
  CREATE OR REPLACE STREAM "LETTERS" ("order" INTEGER, "gift" VARCHAR(5), "note" VARCHAR(5));
  CREATE OR REPLACE PUMP "WRITE" AS INSERT INTO "LETTERS"
    SELECT STREAM p."order", g."gift", n."note"
    FROM "PAID" AS p LEFT JOIN "GIFTS" OVER w AS g ON p."order" = g."order" JOIN "NOTES" OVER w AS n ON p."order" = n."order"
    WINDOW w AS (RANGE INTERVAL '1' MINUTE PRECEDING);
expected:
  streams:
    PARCELS:
      order: exact
      rows:
        - {order: 1, gift: mug, note: hello}
        - {order: 2, gift: null, note: bye}
    LETTERS:
      order: exact
      rows:
        - {order: 1, gift: mug, note: hello}
        - {order: 2, gift: null, note: bye}
  errors: []
why: >
  Order 2 has a note, but no gift. A LEFT JOIN keeps its row, and the row meets the note.
