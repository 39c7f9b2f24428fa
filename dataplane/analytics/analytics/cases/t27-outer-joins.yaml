id: t27-outer-joins
title: Outer joins keep rows without a partner
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: boat, type: VARCHAR(2), path: $.boat}
    - {name: event, type: VARCHAR(6), path: $.event}
  records:
    - {at: '2025-03-09 08:00:00.000', data: '{"boat":"b1","event":"left"}'}
    - {at: '2025-03-09 08:00:30.000', data: '{"boat":"b1","event":"docked"}'}
    - {at: '2025-03-09 08:00:40.000', data: '{"boat":"b2","event":"left"}'}
    - {at: '2025-03-09 08:00:50.000', data: '{"boat":"b3","event":"docked"}'}
    - {at: '2025-03-09 08:00:52.000', data: '{"boat":"b3","event":"left"}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "LEAVING" ("boat" VARCHAR(2));
  CREATE OR REPLACE PUMP "L" AS INSERT INTO "LEAVING" SELECT STREAM "boat" FROM "SOURCE_SQL_STREAM_001" WHERE "event" IN ('left', 'both');
  CREATE OR REPLACE STREAM "DOCKING" ("boat" VARCHAR(2));
  CREATE OR REPLACE PUMP "D" AS INSERT INTO "DOCKING" SELECT STREAM "boat" FROM "SOURCE_SQL_STREAM_001" WHERE "event" IN ('docked', 'both');

  CREATE OR REPLACE STREAM "AT_ONCE" ("boat" VARCHAR(2), "left" TIMESTAMP);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "AT_ONCE"
    SELECT STREAM d."boat", l.ROWTIME
    FROM "DOCKING" AS d LEFT JOIN "LEAVING" OVER (RANGE INTERVAL '1' MINUTE PRECEDING) AS l ON l."boat" = d."boat";
  CREATE OR REPLACE STREAM "RIGHT_SIDE" ("left" VARCHAR(2), "docked" VARCHAR(2));
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "RIGHT_SIDE"
    SELECT STREAM l."boat", d."boat"
    FROM "DOCKING" OVER (RANGE INTERVAL '1' SECOND PRECEDING) AS d
    RIGHT OUTER JOIN "LEAVING" OVER (RANGE INTERVAL '1' MINUTE PRECEDING) AS l ON l."boat" = d."boat";
  CREATE OR REPLACE STREAM "BOTH_SIDES" ("left" VARCHAR(2), "docked" VARCHAR(2));
  CREATE OR REPLACE PUMP "P3" AS INSERT INTO "BOTH_SIDES"
    SELECT STREAM l."boat", d."boat"
    FROM "LEAVING" OVER (RANGE INTERVAL '1' MINUTE PRECEDING) AS l
    FULL JOIN "DOCKING" OVER (RANGE INTERVAL '1' SECOND PRECEDING) AS d ON l."boat" = d."boat";
expected:
  streams:
    AT_ONCE:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:00:30.000', boat: b1, left: '2025-03-09 08:00:00.000'}
        - {'@rowtime': '2025-03-09 08:00:50.000', boat: b3, left: null}
    RIGHT_SIDE:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:00:30.000', left: b1, docked: b1}
        - {'@rowtime': '2025-03-09 08:01:40.000', left: b2, docked: null}
        - {'@rowtime': '2025-03-09 08:01:52.000', left: b3, docked: null}
    BOTH_SIDES:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:00:30.000', left: b1, docked: b1}
        - {'@rowtime': '2025-03-09 08:00:51.000', left: null, docked: b3}
        - {'@rowtime': '2025-03-09 08:01:40.000', left: b2, docked: null}
        - {'@rowtime': '2025-03-09 08:01:52.000', left: b3, docked: null}
  errors: []
why: >
  A row without a partner leaves when its own window ends. Without a window, that is at once. Boat b3 leaves
  two seconds after it docked, and the docking is kept for one second only.
