id: t26-join-in-both-orders
title: With two windows, either row can come first
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: boat, type: VARCHAR(2), path: $.boat}
    - {name: event, type: VARCHAR(6), path: $.event}
  records:
    - {at: '2025-03-09 08:00:10.000', data: '{"boat":"b1","event":"left"}'}
    - {at: '2025-03-09 08:00:20.000', data: '{"boat":"b2","event":"docked"}'}
    - {at: '2025-03-09 08:00:40.000', data: '{"boat":"b1","event":"docked"}'}
    - {at: '2025-03-09 08:00:50.000', data: '{"boat":"b2","event":"left"}'}
    - {at: '2025-03-09 08:00:55.000', data: '{"boat":"b4","event":"both"}'}
    - {at: '2025-03-09 08:01:00.000', data: '{"boat":"b3","event":"left"}'}
    - {at: '2025-03-09 08:02:01.000', data: '{"boat":"b3","event":"docked"}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "LEAVING" ("boat" VARCHAR(2));
  CREATE OR REPLACE PUMP "L" AS INSERT INTO "LEAVING" SELECT STREAM "boat" FROM "SOURCE_SQL_STREAM_001" WHERE "event" IN ('left', 'both');
  CREATE OR REPLACE STREAM "DOCKING" ("boat" VARCHAR(2));
  CREATE OR REPLACE PUMP "D" AS INSERT INTO "DOCKING" SELECT STREAM "boat" FROM "SOURCE_SQL_STREAM_001" WHERE "event" IN ('docked', 'both');

  CREATE OR REPLACE STREAM "TRIPS" ("boat" VARCHAR(2), "left" TIMESTAMP, "docked" TIMESTAMP, "known" TIMESTAMP);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "TRIPS"
    SELECT STREAM l."boat", l.ROWTIME, d.ROWTIME, ROWTIME
    FROM "LEAVING" OVER w AS l JOIN "DOCKING" OVER w AS d ON l."boat" = d."boat"
    WINDOW w AS (RANGE INTERVAL '1' MINUTE PRECEDING);
expected:
  streams:
    TRIPS:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:00:40.000', boat: b1, left: '2025-03-09 08:00:10.000', docked: '2025-03-09 08:00:40.000', known: '2025-03-09 08:00:40.000'}
        - {'@rowtime': '2025-03-09 08:00:50.000', boat: b2, left: '2025-03-09 08:00:50.000', docked: '2025-03-09 08:00:20.000', known: '2025-03-09 08:00:50.000'}
        - {'@rowtime': '2025-03-09 08:00:55.000', boat: b4, left: '2025-03-09 08:00:55.000', docked: '2025-03-09 08:00:55.000', known: '2025-03-09 08:00:55.000'}
  errors: []
why: >
  A pair has the time of its later row. Boat b4 is in both streams at the same moment and gives one pair. Boat
  b3 takes 61 seconds, which is too long.
