id: x17-own-function-of-null
title: Own functions can be called with NULL
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: drink, type: VARCHAR(6), path: $.drink}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"drink":"tea"}'}
    - {at: '2026-05-16 08:00:02.000', data: '{}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE FUNCTION or_water(drink VARCHAR(6)) RETURNS VARCHAR(6) CONTAINS SQL RETURN COALESCE(drink, 'water');
  CREATE FUNCTION shout(word VARCHAR(6)) RETURNS VARCHAR(7) CONTAINS SQL RETURN UPPER(word) || '!';
  CREATE FUNCTION strict_water(drink VARCHAR(6)) RETURNS VARCHAR(6) CONTAINS SQL RETURNS NULL ON NULL INPUT RETURN COALESCE(drink, 'water');
  CREATE OR REPLACE STREAM "DRINKS" ("own" VARCHAR(6), "constant" VARCHAR(6), "shout" VARCHAR(7), "strict" VARCHAR(6));
  CREATE OR REPLACE PUMP "POUR" AS INSERT INTO "DRINKS"
    SELECT STREAM or_water("drink"), or_water(NULL), shout(NULL), strict_water(NULL) FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    DRINKS:
      order: exact
      rows:
        - {own: tea, constant: water, shout: null, strict: null}
        - {own: water, constant: water, shout: null, strict: null}
  errors: []
