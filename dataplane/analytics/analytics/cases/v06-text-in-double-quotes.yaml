id: v06-text-in-double-quotes
title: A text in double quotes is a column name
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: town, type: VARCHAR(10), path: $.town}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"town":"Ghent"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("town" VARCHAR(10));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1" SELECT STREAM "town" FROM "SOURCE_SQL_STREAM_001" WHERE "town" = "Ghent";
expected:
  refused: there is no column Ghent
