id: t09-any-and-every
title: ANY and EVERY of conditions
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: pool, type: VARCHAR(1), path: $.pool}
    - {name: open, type: BOOLEAN, path: $.open}
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"pool":"a","open":true}'}
    - {at: '2025-03-09 08:00:02.000', data: '{"pool":"a","open":false}'}
    - {at: '2025-03-09 08:00:03.000', data: '{"pool":"b","open":true}'}
    - {at: '2025-03-09 08:00:04.000', data: '{"pool":"b","open":true}'}
    - {at: '2025-03-09 08:00:05.000', data: '{"pool":"c","open":false}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("pool" VARCHAR(1), "some" BOOLEAN, "all" BOOLEAN);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM "pool", ANY("open"), EVERY("open") FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY "pool", FLOOR(s.ROWTIME TO MINUTE);
expected:
  streams:
    OUT1:
      order: any
      rows:
        - {pool: a, some: true, all: false}
        - {pool: b, some: true, all: true}
        - {pool: c, some: false, all: false}
  errors: []
