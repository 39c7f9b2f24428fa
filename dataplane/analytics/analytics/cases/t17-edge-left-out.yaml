id: t17-edge-left-out
title: A window can leave out its edge
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: tide, type: INTEGER, path: $.tide}
  records:
    - {at: '2025-03-09 07:00:00.000', data: '{"tide":1}'}
    - {at: '2025-03-09 08:00:00.000', data: '{"tide":2}'}
    - {at: '2025-03-10 07:00:00.000', data: '{"tide":3}'}
    - {at: '2025-03-10 08:00:00.001', data: '{"tide":4}'}
  clock: '2025-03-10 09:00:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("tide" INTEGER, "hour" INTEGER, "less" INTEGER, "day" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM "tide", COUNT(*) OVER (RANGE INTERVAL '1' HOUR PRECEDING),
           COUNT(*) OVER (RANGE INTERVAL '59:59.999' MINUTE TO SECOND(3) PRECEDING),
           COUNT(*) OVER (RANGE INTERVAL '24' HOUR PRECEDING)
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {tide: 1, hour: 1, less: 1, day: 1}
        - {tide: 2, hour: 2, less: 1, day: 2}
        - {tide: 3, hour: 1, less: 1, day: 3}
        - {tide: 4, hour: 1, less: 1, day: 2}
  errors: []
why: >
  An hour before 08:00 is 07:00, which still counts. A millisecond less leaves it out. At 07:00 on the next
  day, the row of 07:00 is still in the window of 24 hours.
