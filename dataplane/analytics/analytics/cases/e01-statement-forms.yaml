id: e01-statement-forms
title: Descriptions, stopped pumps and a missing last semicolon are accepted
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: tree, type: VARCHAR(8), path: $.tree}
    - {name: metres, type: INTEGER, path: $.metres}
  records:
    - {at: '2031-04-09 08:00:01.000', data: '{"tree":"oak","metres":21}'}
    - {at: '2031-04-09 08:00:02.000', data: '{"tree":"elm","metres":17}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  create stream "TREES" ("kind" varchar(8), "height" integer) description 'one row for each tree';
  CREATE OR REPLACE STREAM "SPARE" ("height" INTEGER) DESCRIPTION 'the gardener''s';
  Create Or Replace Pump "GROW" Description 'copies all trees' As
    Insert Expedited Into "TREES" Select Stream "tree" As "height", "metres" As "kind" From "SOURCE_SQL_STREAM_001";
  CREATE PUMP "LATER" STOPPED AS INSERT INTO "SPARE" SELECT STREAM "metres" FROM "SOURCE_SQL_STREAM_001"
expected:
  streams:
    TREES:
      order: exact
      rows:
        - {kind: oak, height: 21}
        - {kind: elm, height: 17}
  errors: []
why: >
  The values fill the columns by position. The names that the query gives them do not matter.
