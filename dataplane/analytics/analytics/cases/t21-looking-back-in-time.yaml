id: t21-looking-back-in-time
title: LAG does not look beyond its window
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: plant, type: VARCHAR(1), path: $.plant}
    - {name: cm, type: INTEGER, path: $.cm}
  records:
    - {at: '2025-03-09 08:00:00.000', data: '{"plant":"p","cm":5}'}
    - {at: '2025-03-09 08:00:10.000', data: '{"plant":"p","cm":8}'}
    - {at: '2025-03-09 08:00:12.000', data: '{"plant":"q","cm":40}'}
    - {at: '2025-03-09 08:01:00.000', data: '{"plant":"p","cm":9}'}
    - {at: '2025-03-09 08:01:05.000', data: '{"plant":"p","cm":12}'}
    - {at: '2025-03-09 08:01:10.000', data: '{"plant":"p","cm":20}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("cm" INTEGER, "before" INTEGER, "two_before" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM "cm", LAG("cm") OVER w, LAG("cm", 2, -1) OVER w
    FROM "SOURCE_SQL_STREAM_001" WINDOW w AS (PARTITION BY "plant" RANGE INTERVAL '30' SECOND PRECEDING);
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {cm: 5, before: null, two_before: -1}
        - {cm: 8, before: 5, two_before: -1}
        - {cm: 40, before: null, two_before: -1}
        - {cm: 9, before: null, two_before: -1}
        - {cm: 12, before: 9, two_before: -1}
        - {cm: 20, before: 12, two_before: 9}
  errors: []
why: >
  At 08:01:00, the row before is 50 seconds old and has left the window of 30 seconds.
