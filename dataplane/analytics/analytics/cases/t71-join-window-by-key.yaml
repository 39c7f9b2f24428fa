id: t71-join-window-by-key
title: A join window has no PARTITION BY
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: k, type: VARCHAR(3), path: $.k}
    - {name: v, type: INTEGER, path: $.v}
    - {name: t, type: TIMESTAMP, path: $.t}
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"k":"a","v":1,"t":"2025-03-09 08:00:00.0"}'}
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("k" VARCHAR(3));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM a."k" FROM "SOURCE_SQL_STREAM_001" AS a JOIN "SOURCE_SQL_STREAM_001" OVER (PARTITION BY "k" RANGE INTERVAL '1' MINUTE PRECEDING) AS b ON a."k" = b."k";
expected:
  refused: the window of a join cannot have PARTITION BY
