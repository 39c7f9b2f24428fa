id: v44-substring-similar
title: SUBSTRING returns the middle part of a pattern
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: s, type: VARCHAR(20), path: $.s}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"s":"order 4711 (new)"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("number" VARCHAR(20));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           SUBSTRING("s" SIMILAR '% #"[0-9]+#" %' ESCAPE '#')
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {number: '4711'}
  errors: []
why: >
  The escape character and a double quote stand before and after the part that is returned.
