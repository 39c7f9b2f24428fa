id: t32-compare-with-the-last-minute
title: A row is compared with the mean of the minute before
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: road, type: VARCHAR(2), path: $.road}
    - {name: cars, type: INTEGER, path: $.cars}
  records:
    - {at: '2025-03-09 08:00:10.000', data: '{"road":"r1","cars":10}'}
    - {at: '2025-03-09 08:00:40.000', data: '{"road":"r1","cars":20}'}
    - {at: '2025-03-09 08:01:20.000', data: '{"road":"r1","cars":40}'}
    - {at: '2025-03-09 08:02:30.000', data: '{"road":"r1","cars":70}'}
    - {at: '2025-03-09 08:02:40.000', data: '{"road":"r1","cars":81}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "MEANS" ("road" VARCHAR(2), "mean" INTEGER);
  CREATE OR REPLACE PUMP "M" AS INSERT INTO "MEANS"
    SELECT STREAM "road", AVG("cars") FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY "road", FLOOR(s.ROWTIME TO MINUTE);
  CREATE OR REPLACE STREAM "JAMS" ("cars" INTEGER, "mean" INTEGER);
  CREATE OR REPLACE PUMP "J" AS INSERT INTO "JAMS"
    SELECT STREAM s."cars", m."mean"
    FROM "SOURCE_SQL_STREAM_001" AS s JOIN "MEANS" OVER (RANGE INTERVAL '59' SECOND PRECEDING) AS m ON s."road" = m."road"
    WHERE s."cars" > 2 * m."mean";
expected:
  streams:
    JAMS:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:01:20.000', cars: 40, mean: 15}
        - {'@rowtime': '2025-03-09 08:02:40.000', cars: 81, mean: 40}
  errors: []
why: >
  The mean of a minute is known at its end, and stays in the window during the next one.
