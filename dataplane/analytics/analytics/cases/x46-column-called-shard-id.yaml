id: x46-column-called-shard-id
title: A column of a stream can be called shard_id
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: litres, type: INTEGER, path: $.litres}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"litres":80}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM TANKS (shard_id VARCHAR(5), litres INTEGER);
  CREATE OR REPLACE PUMP "FILL" AS INSERT INTO TANKS SELECT STREAM 'north', "litres" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "LEVELS" ("tank" VARCHAR(5), "same" VARCHAR(5), "litres" INTEGER);
  CREATE OR REPLACE PUMP "READ" AS INSERT INTO "LEVELS" SELECT STREAM shard_id, t."SHARD_ID", litres FROM TANKS AS t;
expected:
  streams:
    LEVELS:
      order: exact
      rows:
        - {tank: north, same: north, litres: 80}
  errors: []
why: >
  SHARD_ID is a reserved word, but published programs copy the column of the input into one of the same name.
