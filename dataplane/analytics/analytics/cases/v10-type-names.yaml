id: v10-type-names
title: Other names of the types
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: number, type: INTEGER, path: $.number}
    - {name: text, type: VARCHAR(5), path: $.text}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"number":7,"text":"oak"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("a" INT, "b" DEC(5,2), "c" NUMERIC(5,2), "d" DOUBLE PRECISION, "e" FLOAT, "f" REAL, "g" DECIMAL(19,5), "h" DEC, "i" TINYINT, "j" SMALLINT, "k" CHARACTER(3), "l" CHAR VARYING(5), "m" CHARACTER VARYING(5), "o" VARCHAR, "p" VARCHAR(65520));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           "number", "number", "number", "number", "number", "number", "number", "number", "number", "number", "text", "text", "text", "text", "text"
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {a: 7, b: 7, c: 7, d: 7.0, e: 7.0, f: 7.0, g: 7, h: 7, i: 7, j: 7, k: oak, l: oak, m: oak, o: oak, p: oak}
  errors: []
