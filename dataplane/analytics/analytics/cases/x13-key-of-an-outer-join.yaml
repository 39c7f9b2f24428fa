id: x13-key-of-an-outer-join
title: The column of USING has the key of either side
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: item, type: VARCHAR(5), path: $.item}
    - {name: ordered, type: BOOLEAN, path: $.ordered}
    - {name: sent, type: BOOLEAN, path: $.sent}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"item":"jam","ordered":true,"sent":true}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"item":"tea","ordered":false,"sent":true}'}
    - {at: '2026-05-16 08:00:03.000', data: '{"item":"salt","ordered":true,"sent":false}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "ORDERED" ("item" VARCHAR(5));
  CREATE OR REPLACE PUMP "O" AS INSERT INTO "ORDERED" SELECT STREAM "item" FROM "SOURCE_SQL_STREAM_001" WHERE "ordered";
  CREATE OR REPLACE STREAM "SENT" ("item" VARCHAR(5));
  CREATE OR REPLACE PUMP "S" AS INSERT INTO "SENT" SELECT STREAM "item" FROM "SOURCE_SQL_STREAM_001" WHERE "sent";

  CREATE OR REPLACE STREAM "WITH_LEFT" ("item" VARCHAR(5));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "WITH_LEFT" SELECT STREAM "item" FROM "ORDERED" LEFT JOIN "SENT" USING ("item");
  CREATE OR REPLACE STREAM "WITH_RIGHT" ("item" VARCHAR(5));
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "WITH_RIGHT" SELECT STREAM "item" FROM "ORDERED" RIGHT JOIN "SENT" USING ("item");
  CREATE OR REPLACE STREAM "WITH_FULL" ("item" VARCHAR(5));
  CREATE OR REPLACE PUMP "P3" AS INSERT INTO "WITH_FULL" SELECT STREAM "item" FROM "ORDERED" FULL JOIN "SENT" USING ("item");
  CREATE OR REPLACE STREAM "WITH_NATURAL" ("item" VARCHAR(5));
  CREATE OR REPLACE PUMP "P4" AS INSERT INTO "WITH_NATURAL" SELECT STREAM "item" FROM "ORDERED" NATURAL RIGHT JOIN "SENT";
expected:
  streams:
    WITH_LEFT:
      order: exact
      rows:
        - {item: jam}
        - {item: salt}
    WITH_RIGHT:
      order: exact
      rows:
        - {item: jam}
        - {item: tea}
    WITH_FULL:
      order: exact
      rows:
        - {item: jam}
        - {item: tea}
        - {item: salt}
    WITH_NATURAL:
      order: exact
      rows:
        - {item: jam}
        - {item: tea}
  errors: []
why: >
  Tea was sent, but not ordered. Its name comes from the right side.
