id: e09-function-overloads
title: Functions with one name differ by their parameters
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: pieces, type: INTEGER, path: $.pieces}
    - {name: litres, type: DOUBLE, path: $.litres}
    - {name: nickname, type: VARCHAR(8), path: $.nickname}
    - {name: name, type: VARCHAR(8), path: $.name}
  records:
    - {at: '2031-04-09 08:00:01.000', data: '{"pieces":7,"litres":7,"nickname":"Bo","name":"Boris"}'}
    - {at: '2031-04-09 08:00:02.000', data: '{"name":"Ada"}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE FUNCTION half(amount INTEGER) RETURNS INTEGER LANGUAGE SQL DETERMINISTIC CONTAINS SQL RETURN amount / 2;
  CREATE FUNCTION half(amount DOUBLE) RETURNS DOUBLE LANGUAGE SQL SPECIFIC half_of_double CONTAINS SQL READS SQL DATA
    RETURN amount / 2e0;
  CREATE FUNCTION "shortName"(nickname VARCHAR(8), name VARCHAR(8)) RETURNS VARCHAR(8) CONTAINS SQL
    RETURN CASE WHEN nickname IS NULL THEN name ELSE nickname END;
  CREATE OR REPLACE STREAM "SHARES" ("pieces" INTEGER, "litres" DOUBLE, "who" VARCHAR(8));
  CREATE OR REPLACE PUMP "DIVIDE" AS INSERT INTO "SHARES"
    SELECT STREAM half("pieces"), HALF("litres"), "shortName"("nickname", "name") FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    SHARES:
      order: exact
      rows:
        - {pieces: 3, litres: 3.5, who: Bo}
        - {pieces: null, litres: null, who: Ada}
  errors: []
why: >
  A function is also called when an argument is NULL, unless it says RETURNS NULL ON NULL INPUT.
