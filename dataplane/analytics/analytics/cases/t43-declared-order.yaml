id: t43-declared-order
title: MONOTONIC lets other values end a group
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: trip, type: INTEGER, path: $.trip}
    - {name: km, type: INTEGER, path: $.km}
    - {name: ms, type: BIGINT, path: $.ms}
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"trip":7,"km":3,"ms":1000}'}
    - {at: '2025-03-09 08:00:02.000', data: '{"trip":7,"km":4,"ms":2000}'}
    - {at: '2025-03-09 08:05:03.000', data: '{"trip":8,"km":10,"ms":3500}'}
    - {at: '2025-03-09 08:05:04.000', data: '{"trip":8,"km":1,"ms":5999}'}
    - {at: '2025-03-09 08:05:05.000', data: '{"trip":9,"km":6,"ms":6000}'}
sql: |
  CREATE OR REPLACE STREAM "TRIPS" ("trip" INTEGER, "km" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "TRIPS"
    SELECT STREAM MONOTONIC("trip"), SUM("km") FROM "SOURCE_SQL_STREAM_001" GROUP BY MONOTONIC("trip");
  CREATE OR REPLACE STREAM "FROM_SUBQUERY" ("trip" INTEGER, "km" INTEGER);
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "FROM_SUBQUERY"
    SELECT STREAM trip, SUM("km") FROM (SELECT STREAM MONOTONIC("trip") AS trip, "km" FROM "SOURCE_SQL_STREAM_001") GROUP BY trip;
  CREATE OR REPLACE STREAM "THREE_SECONDS" ("start" TIMESTAMP, "km" INTEGER);
  CREATE OR REPLACE PUMP "P3" AS INSERT INTO "THREE_SECONDS"
    SELECT STREAM STEP(MONOTONIC(TO_TIMESTAMP(s."ms")) BY INTERVAL '3' SECOND), SUM("km") FROM "SOURCE_SQL_STREAM_001" AS s
    GROUP BY STEP(MONOTONIC(TO_TIMESTAMP(s."ms")) BY INTERVAL '3' SECOND);
expected:
  streams:
    TRIPS:
      order: exact
      rows:
        - {trip: 7, km: 7}
        - {trip: 8, km: 11}
    FROM_SUBQUERY:
      order: exact
      rows:
        - {trip: 7, km: 7}
        - {trip: 8, km: 11}
    THREE_SECONDS:
      order: exact
      rows:
        - {start: '1970-01-01 00:00:00.000', km: 7}
        - {start: '1970-01-01 00:00:03.000', km: 11}
  errors: []
why: >
  A group ends when the declared value changes. The last one has not ended yet.
