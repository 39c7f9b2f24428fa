id: t49-ranks-in-a-group
title: GROUP_RANK ranks the results of a window
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: team, type: VARCHAR(5), path: $.team}
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"team":"red"}'}
    - {at: '2025-03-09 08:00:02.000', data: '{"team":"blue"}'}
    - {at: '2025-03-09 08:00:03.000', data: '{"team":"green"}'}
    - {at: '2025-03-09 08:00:04.000', data: '{"team":"red"}'}
    - {at: '2025-03-09 08:00:05.000', data: '{"team":"grey"}'}
    - {at: '2025-03-09 08:00:06.000', data: '{"team":"blue"}'}
    - {at: '2025-03-09 08:00:07.000', data: '{"team":"red"}'}
    - {at: '2025-03-09 08:00:08.000', data: '{"team":"green"}'}
    - {at: '2025-03-09 08:00:09.000', data: '{"team":"red"}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "TOTALS" ("team" VARCHAR(5), "n" INTEGER);
  CREATE OR REPLACE PUMP "P0" AS INSERT INTO "TOTALS"
    SELECT STREAM "team", COUNT(*) FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY "team", FLOOR(s.ROWTIME TO MINUTE);
  CREATE OR REPLACE STREAM "MOST_FIRST" ("rank" INTEGER, "team" VARCHAR(5), "n" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "MOST_FIRST"
    SELECT STREAM "groupRank", "team", "n"
    FROM TABLE(GROUP_RANK(CURSOR(SELECT STREAM "team", "n" FROM "TOTALS"), 'n', 'groupRank', 'desc', 'asc', 0, 0));
  CREATE OR REPLACE STREAM "MOST_LAST" ("rank" INTEGER, "team" VARCHAR(5), "n" INTEGER);
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "MOST_LAST"
    SELECT STREAM "groupRank", "team", "n"
    FROM TABLE(GROUP_RANK(CURSOR(SELECT STREAM "team", "n" FROM "TOTALS"), 'n', 'groupRank', 'desc', 'desc', 0, 0));
  CREATE OR REPLACE STREAM "LEAST" ("rank" INTEGER, "team" VARCHAR(5), "n" INTEGER);
  CREATE OR REPLACE PUMP "P3" AS INSERT INTO "LEAST"
    SELECT STREAM "groupRank", "team", "n"
    FROM TABLE(GROUP_RANK(CURSOR(SELECT STREAM "team", "n" FROM "TOTALS"), 'n', 'groupRank', 'asc', 'asc', 0, 1));
expected:
  streams:
    MOST_FIRST:
      order: exact
      rows:
        - {rank: 1, team: red, 'n': 4}
        - {rank: 2, 'n': 2}
        - {rank: 2, 'n': 2}
        - {rank: 4, team: grey, 'n': 1}
    MOST_LAST:
      order: exact
      rows:
        - {rank: 4, team: grey, 'n': 1}
        - {rank: 2, 'n': 2}
        - {rank: 2, 'n': 2}
        - {rank: 1, team: red, 'n': 4}
    LEAST:
      order: exact
      rows:
        - {rank: 1, team: grey, 'n': 1}
  errors: []
why: >
  All totals of a minute have the same time and are one group. Two teams share the second rank, so there is no
  third.
