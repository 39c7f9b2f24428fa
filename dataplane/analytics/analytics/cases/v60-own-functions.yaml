id: v60-own-functions
title: Functions with several forms, without parameters, and with NULL
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: i, type: INTEGER, path: $.i}
    - {name: d, type: DOUBLE, path: $.d}
    - {name: t, type: TIMESTAMP, path: $.t}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"i":3,"d":0.5,"t":"2024-09-12 08:44:59"}'}
    - {at: '2024-09-12 07:30:02.000', data: '{}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE FUNCTION kind( n INTEGER ) RETURNS VARCHAR(8) LANGUAGE SQL DETERMINISTIC CONTAINS SQL
    RETURN CAST(CASE WHEN n IS NULL THEN 'nothing' ELSE 'whole' END AS VARCHAR(8));
  CREATE OR REPLACE FUNCTION kind( n DOUBLE ) RETURNS VARCHAR(8) CONTAINS SQL RETURNS NULL ON NULL INPUT
    RETURN CAST(CASE WHEN n IS NULL THEN 'nothing' ELSE 'float' END AS VARCHAR(8));
  CREATE FUNCTION dozen() RETURNS INTEGER CONTAINS SQL READS SQL DATA RETURN 12;
  CREATE FUNCTION pieces( boxes INTEGER, rest INTEGER ) RETURNS INTEGER SPECIFIC pieces_of_boxes CONTAINS SQL CALLED ON NULL INPUT RETURN boxes * Dozen() + rest;
  CREATE FUNCTION quarter_hour( t TIMESTAMP ) RETURNS TIMESTAMP CONTAINS SQL
    RETURN FLOOR(t TO HOUR) + (EXTRACT(MINUTE FROM t) / 15) * INTERVAL '15' MINUTE;
  CREATE OR REPLACE STREAM "OUT1" ("whole" VARCHAR(8), "float" VARCHAR(8), "pieces" INTEGER, "quarter" TIMESTAMP);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           kind("i"),
           KIND("d"),
           pieces("i", 5),
           "QUARTER_HOUR"("t")
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {whole: whole, float: float, pieces: 41, quarter: '2024-09-12 08:30:00.000'}
        - {whole: nothing, float: null, pieces: null, quarter: null}
  errors: []
why: >
  The types of the arguments choose between functions of the same name. A function is called with NULL, unless
  it has RETURNS NULL ON NULL INPUT.
