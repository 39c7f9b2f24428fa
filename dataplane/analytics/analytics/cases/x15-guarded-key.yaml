id: x15-guarded-key
title: A condition can protect the key of a join from an error
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: guests, type: INTEGER, path: $.guests}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"guests":0}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"guests":3}'}
    - {at: '2026-05-16 08:00:03.000', data: '{"guests":9}'}
  clock: '2026-05-16 08:30:00.000'
reference_table:
  name: portions
  format: JSON
  row_path: $
  columns:
    - {name: pieces, type: INTEGER, path: $.pieces}
    - {name: size, type: VARCHAR(5), path: $.size}
  data: '{"pieces":1,"size":"tiny"} {"pieces":3,"size":"small"}'
sql: |
  CREATE OR REPLACE STREAM "FROM_TABLE" ("guests" INTEGER, "size" VARCHAR(5));
  CREATE OR REPLACE PUMP "CUT" AS INSERT INTO "FROM_TABLE"
    SELECT STREAM s."guests", p."size"
    FROM "SOURCE_SQL_STREAM_001" AS s LEFT JOIN "portions" AS p ON s."guests" <> 0 AND 9 / s."guests" = p."pieces";
  CREATE OR REPLACE STREAM "FROM_STREAM" ("guests" INTEGER);
  CREATE OR REPLACE PUMP "SHARE" AS INSERT INTO "FROM_STREAM"
    SELECT STREAM a."guests"
    FROM "SOURCE_SQL_STREAM_001" AS a JOIN "SOURCE_SQL_STREAM_001" AS b ON a."guests" <> 0 AND 9 / a."guests" = b."guests";
expected:
  streams:
    FROM_TABLE:
      order: exact
      rows:
        - {guests: 0, size: null}
        - {guests: 3, size: small}
        - {guests: 9, size: tiny}
    FROM_STREAM:
      order: exact
      rows:
        - {guests: 3}
  errors: []
why: >
  Without guests, the first condition is false, so nothing is divided by zero.
