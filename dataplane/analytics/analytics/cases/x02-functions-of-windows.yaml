id: x02-functions-of-windows
title: Functions can take the results of windows as arguments
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: bus, type: VARCHAR(2), path: $.bus}
    - {name: due, type: TIMESTAMP, path: $.due}
    - {name: seats, type: INTEGER, path: $.seats}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"bus":"7","due":"2026-05-16 09:10:00","seats":12}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"bus":"7","due":"2026-05-16 09:25:30","seats":8}'}
    - {at: '2026-05-16 08:00:03.000', data: '{"bus":"31","due":"2026-05-16 10:00:00","seats":3}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "BUSES" ("bus" VARCHAR(2), "due" VARCHAR(5), "gap" BIGINT, "seats_before" INTEGER);
  CREATE OR REPLACE PUMP "COMPARE" AS INSERT INTO "BUSES"
    SELECT STREAM "bus", TIMESTAMP_TO_CHAR('HH:mm', LAST_VALUE("due") OVER w), TSDIFF(LAG("due") OVER w, "due"),
           COALESCE(LAG("seats") OVER w, 0)
    FROM "SOURCE_SQL_STREAM_001"
    WINDOW w AS (PARTITION BY "bus" ROWS 1 PRECEDING);
expected:
  streams:
    BUSES:
      order: exact
      rows:
        - {bus: '7', due: '09:10', gap: null, seats_before: 0}
        - {bus: '7', due: '09:25', gap: 930000, seats_before: 12}
        - {bus: '31', due: '10:00', gap: null, seats_before: 0}
  errors: []
why: >
  The second bus of line 7 is due 15 minutes and 30 seconds after the first.
