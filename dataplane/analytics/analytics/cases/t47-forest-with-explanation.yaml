id: t47-forest-with-explanation
title: The explanation says that a pulse is too high
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: id, type: INTEGER, path: $.id}
    - {name: pulse, type: DOUBLE, path: $.pulse}
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"id":1,"pulse":66}'}
    - {at: '2025-03-09 08:00:02.000', data: '{"id":2,"pulse":59}'}
    - {at: '2025-03-09 08:00:03.000', data: '{"id":3,"pulse":67}'}
    - {at: '2025-03-09 08:00:04.000', data: '{"id":4,"pulse":58}'}
    - {at: '2025-03-09 08:00:05.000', data: '{"id":5,"pulse":63}'}
    - {at: '2025-03-09 08:00:06.000', data: '{"id":6,"pulse":62}'}
    - {at: '2025-03-09 08:00:07.000', data: '{"id":7,"pulse":64}'}
    - {at: '2025-03-09 08:00:08.000', data: '{"id":8,"pulse":61}'}
    - {at: '2025-03-09 08:00:09.000', data: '{"id":9,"pulse":65}'}
    - {at: '2025-03-09 08:00:10.000', data: '{"id":10,"pulse":60}'}
    - {at: '2025-03-09 08:00:11.000', data: '{"id":11,"pulse":66}'}
    - {at: '2025-03-09 08:00:12.000', data: '{"id":12,"pulse":59}'}
    - {at: '2025-03-09 08:00:13.000', data: '{"id":13,"pulse":67}'}
    - {at: '2025-03-09 08:00:14.000', data: '{"id":14,"pulse":58}'}
    - {at: '2025-03-09 08:00:15.000', data: '{"id":15,"pulse":63}'}
    - {at: '2025-03-09 08:00:16.000', data: '{"id":16,"pulse":62}'}
    - {at: '2025-03-09 08:00:17.000', data: '{"id":17,"pulse":64}'}
    - {at: '2025-03-09 08:00:18.000', data: '{"id":18,"pulse":61}'}
    - {at: '2025-03-09 08:00:19.000', data: '{"id":19,"pulse":65}'}
    - {at: '2025-03-09 08:00:20.000', data: '{"id":20,"pulse":60}'}
    - {at: '2025-03-09 08:00:21.000', data: '{"id":21,"pulse":66}'}
    - {at: '2025-03-09 08:00:22.000', data: '{"id":22,"pulse":59}'}
    - {at: '2025-03-09 08:00:23.000', data: '{"id":23,"pulse":67}'}
    - {at: '2025-03-09 08:00:24.000', data: '{"id":24,"pulse":58}'}
    - {at: '2025-03-09 08:00:25.000', data: '{"id":25,"pulse":63}'}
    - {at: '2025-03-09 08:00:26.000', data: '{"id":26,"pulse":62}'}
    - {at: '2025-03-09 08:00:27.000', data: '{"id":27,"pulse":64}'}
    - {at: '2025-03-09 08:00:28.000', data: '{"id":28,"pulse":61}'}
    - {at: '2025-03-09 08:00:29.000', data: '{"id":29,"pulse":65}'}
    - {at: '2025-03-09 08:00:30.000', data: '{"id":30,"pulse":60}'}
    - {at: '2025-03-09 08:00:40.000', data: '{"id":31,"pulse":400}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("id" INTEGER, "score" DOUBLE, "why" VARCHAR(2000));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM "id", ANOMALY_SCORE, ANOMALY_EXPLANATION
    FROM TABLE(RANDOM_CUT_FOREST_WITH_EXPLANATION(
      CURSOR(SELECT STREAM CAST("id" AS VARCHAR(9)) AS id_text, "id" * 1.0 AS "id", "pulse" FROM "SOURCE_SQL_STREAM_001"), 50, 20, 1000, 1, TRUE));
  CREATE OR REPLACE STREAM "LEARNING" ("id" INTEGER);
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "LEARNING"
    SELECT STREAM "id" FROM "OUT1" WHERE "id" <= 20 AND "score" = 0 AND "why" LIKE '%"pulse"%' AND "why" LIKE '%"DIRECTION":"LOW"%'
      AND "why" LIKE '%"STRENGTH":"0.0%' AND "why" LIKE '%"ATTRIBUTION_SCORE":"0.0%';
  CREATE OR REPLACE STREAM "TOO_HIGH" ("id" INTEGER);
  CREATE OR REPLACE PUMP "P3" AS INSERT INTO "TOO_HIGH"
    SELECT STREAM "id" FROM "OUT1" WHERE "id" > 30 AND "score" > 0 AND "why" LIKE '%"pulse"%"DIRECTION":"HIGH"%';
expected:
  streams:
    LEARNING:
      order: exact
      rows:
        - {id: 1}
        - {id: 2}
        - {id: 3}
        - {id: 4}
        - {id: 5}
        - {id: 6}
        - {id: 7}
        - {id: 8}
        - {id: 9}
        - {id: 10}
        - {id: 11}
        - {id: 12}
        - {id: 13}
        - {id: 14}
        - {id: 15}
        - {id: 16}
        - {id: 17}
        - {id: 18}
        - {id: 19}
        - {id: 20}
    TOO_HIGH:
      order: exact
      rows:
        - {id: 31}
  errors: []
why: >
  While the forest learns, the direction is LOW, and the strength and the attribution are 0. The number of the
  row is a DECIMAL, so the forest does not use it.
