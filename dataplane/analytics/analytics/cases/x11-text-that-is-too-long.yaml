id: x11-text-that-is-too-long
title: A text that is too long for its column or parameter is cut
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: town, type: VARCHAR(6), path: $.town}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"town":"Gießen"}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE FUNCTION abbreviation(word VARCHAR(3)) RETURNS VARCHAR(4) CONTAINS SQL RETURN word || '.';
  CREATE OR REPLACE STREAM "LABELS" ("from" VARCHAR(9), "label" VARCHAR(6));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "LABELS" SELECT STREAM 'twice', "town" || "town" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "LABELS" SELECT STREAM 'capitals', UPPER("town") FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE PUMP "P3" AS INSERT INTO "LABELS"
    SELECT STREAM 'default', LAG("town", 1, 'no town yet') OVER (ROWS 1 PRECEDING) FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE PUMP "P4" AS INSERT INTO "LABELS" SELECT STREAM 'parameter', abbreviation("town") FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "LENGTHS" ("from" VARCHAR(9), "label" VARCHAR(20), "length" INTEGER);
  CREATE OR REPLACE PUMP "P5" AS INSERT INTO "LENGTHS" SELECT STREAM "from", "label" || '|', CHAR_LENGTH("label") FROM "LABELS";
expected:
  streams:
    LENGTHS:
      order: any
      rows:
        - {from: twice, label: Gießen|, length: 6}
        - {from: capitals, label: GIESSE|, length: 6}
        - {from: default, label: no tow|, length: 6}
        - {from: parameter, label: Gie.|, length: 4}
  errors: []
why: >
  The capital form of ß is SS, which makes the text longer.
