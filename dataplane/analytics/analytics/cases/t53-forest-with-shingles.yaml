id: t53-forest-with-shingles
title: The forest can look at several rows together
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: id, type: INTEGER, path: $.id}
    - {name: volt, type: DOUBLE, path: $.volt}
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"id":1,"volt":3.5}'}
    - {at: '2025-03-09 08:00:02.000', data: '{"id":2,"volt":2.9}'}
    - {at: '2025-03-09 08:00:03.000', data: '{"id":3,"volt":3.3}'}
    - {at: '2025-03-09 08:00:04.000', data: '{"id":4,"volt":3.1}'}
    - {at: '2025-03-09 08:00:05.000', data: '{"id":5,"volt":3.5}'}
    - {at: '2025-03-09 08:00:06.000', data: '{"id":6,"volt":2.9}'}
    - {at: '2025-03-09 08:00:07.000', data: '{"id":7,"volt":3.3}'}
    - {at: '2025-03-09 08:00:08.000', data: '{"id":8,"volt":3.1}'}
    - {at: '2025-03-09 08:00:09.000', data: '{"id":9,"volt":3.5}'}
    - {at: '2025-03-09 08:00:10.000', data: '{"id":10,"volt":2.9}'}
    - {at: '2025-03-09 08:00:11.000', data: '{"id":11,"volt":3.3}'}
    - {at: '2025-03-09 08:00:12.000', data: '{"id":12,"volt":3.1}'}
    - {at: '2025-03-09 08:00:13.000', data: '{"id":13,"volt":3.5}'}
    - {at: '2025-03-09 08:00:14.000', data: '{"id":14,"volt":2.9}'}
    - {at: '2025-03-09 08:00:15.000', data: '{"id":15,"volt":3.3}'}
    - {at: '2025-03-09 08:00:16.000', data: '{"id":16,"volt":3.1}'}
    - {at: '2025-03-09 08:00:17.000', data: '{"id":17,"volt":3.5}'}
    - {at: '2025-03-09 08:00:18.000', data: '{"id":18,"volt":2.9}'}
    - {at: '2025-03-09 08:00:19.000', data: '{"id":19,"volt":3.3}'}
    - {at: '2025-03-09 08:00:20.000', data: '{"id":20,"volt":3.1}'}
    - {at: '2025-03-09 08:00:21.000', data: '{"id":21,"volt":3.5}'}
    - {at: '2025-03-09 08:00:22.000', data: '{"id":22,"volt":2.9}'}
    - {at: '2025-03-09 08:00:23.000', data: '{"id":23,"volt":3.3}'}
    - {at: '2025-03-09 08:00:24.000', data: '{"id":24,"volt":3.1}'}
    - {at: '2025-03-09 08:00:25.000', data: '{"id":25,"volt":3.5}'}
    - {at: '2025-03-09 08:00:26.000', data: '{"id":26,"volt":2.9}'}
    - {at: '2025-03-09 08:00:27.000', data: '{"id":27,"volt":3.3}'}
    - {at: '2025-03-09 08:00:28.000', data: '{"id":28,"volt":3.1}'}
    - {at: '2025-03-09 08:00:29.000', data: '{"id":29,"volt":3.5}'}
    - {at: '2025-03-09 08:00:30.000', data: '{"id":30,"volt":2.9}'}
    - {at: '2025-03-09 08:00:31.000', data: '{"id":31,"volt":90}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "SCORES" ("id" INTEGER, "score" DOUBLE);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "SCORES"
    SELECT STREAM "row", ANOMALY_SCORE
    FROM TABLE(RANDOM_CUT_FOREST(CURSOR(SELECT STREAM CAST("id" AS DECIMAL(5,0)) AS "row", "volt" FROM "SOURCE_SQL_STREAM_001"), 50, 12, 1000, 3));
  CREATE OR REPLACE STREAM "ALERTS" ("id" INTEGER);
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "ALERTS" SELECT STREAM "id" FROM "SCORES" WHERE "id" > 30 AND "score" > 0;
expected:
  streams:
    SCORES:
      order: exact
      rows:
        - {id: 1, score: 0.0}
        - {id: 2, score: 0.0}
        - {id: 3, score: 0.0}
        - {id: 4, score: 0.0}
        - {id: 5, score: 0.0}
        - {id: 6, score: 0.0}
        - {id: 7, score: 0.0}
        - {id: 8, score: 0.0}
        - {id: 9, score: 0.0}
        - {id: 10, score: 0.0}
        - {id: 11, score: 0.0}
        - {id: 12, score: 0.0}
        - {id: 13}
        - {id: 14}
        - {id: 15}
        - {id: 16}
        - {id: 17}
        - {id: 18}
        - {id: 19}
        - {id: 20}
        - {id: 21}
        - {id: 22}
        - {id: 23}
        - {id: 24}
        - {id: 25}
        - {id: 26}
        - {id: 27}
        - {id: 28}
        - {id: 29}
        - {id: 30}
        - {id: 31}
    ALERTS:
      order: exact
      rows:
        - {id: 31}
  errors: []
why: >
  The fifth argument makes one point of three rows. The first 12 rows, the size of the sample, have the score
  0.
