id: t31-other-ways-to-join
title: USING, NATURAL and CROSS JOIN
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: id, type: INTEGER, path: $.id}
    - {name: x, type: INTEGER, path: $.x}
    - {name: 'y', type: INTEGER, path: $.y}
  records:
    - {at: '2025-03-09 08:00:05.000', data: '{"id":1,"x":10,"y":100}'}
    - {at: '2025-03-09 08:00:05.000', data: '{"id":2,"x":20,"y":200}'}
    - {at: '2025-03-09 08:00:09.000', data: '{"id":3,"x":30,"y":300}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "XS" ("id" INTEGER, "x" INTEGER);
  CREATE OR REPLACE PUMP "A" AS INSERT INTO "XS" SELECT STREAM "id", "x" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "YS" ("id" INTEGER, "y" INTEGER);
  CREATE OR REPLACE PUMP "B" AS INSERT INTO "YS" SELECT STREAM "id", "y" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "WITH_USING" ("id" INTEGER, "x" INTEGER, "y" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "WITH_USING" SELECT STREAM "id", "x", "y" FROM "XS" JOIN "YS" USING ("id");
  CREATE OR REPLACE STREAM "WITH_NATURAL" ("id" INTEGER, "x" INTEGER, "y" INTEGER);
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "WITH_NATURAL" SELECT STREAM "id", "x", "y" FROM "XS" NATURAL JOIN "YS";
  CREATE OR REPLACE STREAM "WITH_CROSS" ("x" INTEGER, "y" INTEGER);
  CREATE OR REPLACE PUMP "P3" AS INSERT INTO "WITH_CROSS" SELECT STREAM a."x", b."y" FROM "XS" AS a CROSS JOIN "YS" AS b;
expected:
  streams:
    WITH_USING:
      order: any
      rows:
        - {id: 1, x: 10, 'y': 100}
        - {id: 2, x: 20, 'y': 200}
        - {id: 3, x: 30, 'y': 300}
    WITH_NATURAL:
      order: any
      rows:
        - {id: 1, x: 10, 'y': 100}
        - {id: 2, x: 20, 'y': 200}
        - {id: 3, x: 30, 'y': 300}
    WITH_CROSS:
      order: any
      rows:
        - {x: 10, 'y': 100}
        - {x: 10, 'y': 200}
        - {x: 20, 'y': 100}
        - {x: 20, 'y': 200}
        - {x: 30, 'y': 300}
  errors: []
why: >
  Two rows have the same time, so CROSS JOIN pairs each of them with both rows of the other stream.
