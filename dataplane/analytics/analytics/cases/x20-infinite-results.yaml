id: x20-infinite-results
title: A result that is too large for DOUBLE makes an error row
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: kind, type: VARCHAR(5), path: $.kind}
    - {name: metres, type: DOUBLE, path: $.metres}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"kind":"far","metres":1.7e308}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"kind":"near","metres":3}'}
    - {at: '2026-05-16 08:00:03.000', data: '{"kind":"far","metres":1.7e308}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "QUOTIENTS" ("metres" DOUBLE);
  CREATE OR REPLACE PUMP "DIVIDE" AS INSERT INTO "QUOTIENTS" SELECT STREAM "metres" / 1e-10 FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "SUMS" ("kind" VARCHAR(5), "metres" DOUBLE);
  CREATE OR REPLACE PUMP "ADD" AS INSERT INTO "SUMS"
    SELECT STREAM "kind", SUM("metres") FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY "kind", FLOOR(s.ROWTIME TO MINUTE);
expected:
  streams:
    QUOTIENTS:
      order: exact
      rows:
        - {metres: 30000000000.0}
    SUMS:
      order: exact
      rows:
        - {kind: near, metres: 3.0}
  errors:
    - {pump: DIVIDE, rowtime: '2026-05-16 08:00:01.000'}
    - {pump: DIVIDE, rowtime: '2026-05-16 08:00:03.000'}
    - {pump: ADD}
why: >
  Each of the far distances fits into DOUBLE, but their sum does not.
