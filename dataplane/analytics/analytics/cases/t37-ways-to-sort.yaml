id: t37-ways-to-sort
title: ORDER BY with positions, aliases and other columns
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: id, type: VARCHAR(1), path: $.id}
    - {name: team, type: VARCHAR(4), path: $.team}
    - {name: points, type: INTEGER, path: $.points}
  records:
    - {at: '2025-03-09 08:00:01.100', data: '{"id":"a","team":"red","points":5}'}
    - {at: '2025-03-09 08:00:01.200', data: '{"id":"b","team":"blue","points":5}'}
    - {at: '2025-03-09 08:00:01.300', data: '{"id":"c","team":"blue","points":9}'}
    - {at: '2025-03-09 08:00:02.000', data: '{"id":"d","team":"red","points":1}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "BY_POSITION" ("second" TIMESTAMP, "id" VARCHAR(1), "points" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "BY_POSITION"
    SELECT STREAM FLOOR(s.ROWTIME TO SECOND), "id", "points" FROM "SOURCE_SQL_STREAM_001" AS s ORDER BY 1, 3 DESC, 2 DESC;
  CREATE OR REPLACE STREAM "BY_OTHERS" ("id" VARCHAR(1));
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "BY_OTHERS"
    SELECT STREAM "id" FROM "SOURCE_SQL_STREAM_001" AS s ORDER BY FLOOR(s.ROWTIME TO SECOND), "team" ASC, "points";
  CREATE OR REPLACE STREAM "BY_ALIAS" ("id" VARCHAR(1), "loss" INTEGER);
  CREATE OR REPLACE PUMP "P3" AS INSERT INTO "BY_ALIAS"
    SELECT STREAM "id", 10 - "points" AS loss FROM "SOURCE_SQL_STREAM_001" AS s ORDER BY FLOOR(s.ROWTIME TO SECOND), loss, "id";
  CREATE OR REPLACE STREAM "BY_WINDOW" ("id" VARCHAR(1));
  CREATE OR REPLACE PUMP "P4" AS INSERT INTO "BY_WINDOW"
    SELECT STREAM "id" FROM "SOURCE_SQL_STREAM_001" AS s
    ORDER BY FLOOR(s.ROWTIME TO SECOND), COUNT(*) OVER (PARTITION BY "team" ROWS 9 PRECEDING) DESC, "id";
  CREATE OR REPLACE STREAM "IN_SUBQUERY" ("id" VARCHAR(1));
  CREATE OR REPLACE PUMP "P5" AS INSERT INTO "IN_SUBQUERY"
    SELECT "id" FROM (SELECT STREAM "id" FROM "SOURCE_SQL_STREAM_001" AS s ORDER BY FLOOR(s.ROWTIME TO SECOND), "id" DESC);
expected:
  streams:
    BY_POSITION:
      order: exact
      rows:
        - {id: c}
        - {id: b}
        - {id: a}
        - {id: d}
    BY_OTHERS:
      order: exact
      rows:
        - {id: b}
        - {id: c}
        - {id: a}
        - {id: d}
    BY_ALIAS:
      order: exact
      rows:
        - {id: c}
        - {id: a}
        - {id: b}
        - {id: d}
    BY_WINDOW:
      order: exact
      rows:
        - {id: c}
        - {id: a}
        - {id: b}
        - {id: d}
    IN_SUBQUERY:
      order: exact
      rows:
        - {id: c}
        - {id: b}
        - {id: a}
        - {id: d}
  errors: []
why: >
  In BY_WINDOW, c is the second row of its team, and a and b are the first ones.
