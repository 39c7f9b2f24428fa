id: x12-zero-and-minus-zero
title: 0.0 and -0.0 are the same key
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: degrees, type: DOUBLE, path: $.degrees}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"degrees":0.0}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"degrees":-0.0}'}
    - {at: '2026-05-16 08:00:03.000', data: '{"degrees":-1.5}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "COUNTS" ("degrees" DOUBLE, "days" INTEGER);
  CREATE OR REPLACE PUMP "GROUPS" AS INSERT INTO "COUNTS"
    SELECT STREAM "degrees", COUNT(*) FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY "degrees", FLOOR(s.ROWTIME TO MINUTE);
  CREATE OR REPLACE STREAM "SO_FAR" ("days" INTEGER);
  CREATE OR REPLACE PUMP "PARTITIONS" AS INSERT INTO "SO_FAR"
    SELECT STREAM COUNT(*) OVER (PARTITION BY "degrees" ROWS 9 PRECEDING) FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    COUNTS:
      order: any
      rows:
        - {degrees: 0.0, days: 2}
        - {degrees: -1.5, days: 1}
    SO_FAR:
      order: exact
      rows:
        - {days: 1}
        - {days: 2}
        - {days: 1}
  errors: []
