id: x19-large-decimals
title: SUM and AVG of large decimals
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: kind, type: VARCHAR(5), path: $.kind}
    - {name: stars, type: 'DECIMAL(38,0)', path: $.stars}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"kind":"small","stars":90000000000000000000000000000000}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"kind":"large","stars":99999999999999999999999999999999999999}'}
    - {at: '2026-05-16 08:00:03.000', data: '{"kind":"small","stars":90000000000000000000000000000000}'}
    - {at: '2026-05-16 08:00:04.000', data: '{"kind":"large","stars":99999999999999999999999999999999999999}'}
    - {at: '2026-05-16 08:00:05.000', data: '{"kind":"small","stars":90000000000000000000000000000000}'}
    - {at: '2026-05-16 08:00:06.000', data: '{"kind":"large","stars":99999999999999999999999999999999999999}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "SUMS" ("kind" VARCHAR(5), "stars" DECIMAL(38,0));
  CREATE OR REPLACE PUMP "SUM_PUMP" AS INSERT INTO "SUMS"
    SELECT STREAM "kind", SUM("stars") FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY "kind", FLOOR(s.ROWTIME TO MINUTE);
  CREATE OR REPLACE STREAM "MEANS" ("stars" DECIMAL(38,0));
  CREATE OR REPLACE PUMP "AVG_PUMP" AS INSERT INTO "MEANS"
    SELECT STREAM AVG("stars") FROM "SOURCE_SQL_STREAM_001" AS s WHERE "kind" = 'small' GROUP BY FLOOR(s.ROWTIME TO MINUTE);
expected:
  streams:
    SUMS:
      order: exact
      rows:
        - {kind: small, stars: 2.7e+32}
    MEANS:
      order: exact
      rows:
        - {stars: 9.0e+31}
  errors:
    - {pump: SUM_PUMP}
why: >
  The sum of the large numbers has 39 digits, and the column has 38.
