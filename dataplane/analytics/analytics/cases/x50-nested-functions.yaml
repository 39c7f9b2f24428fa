id: x50-nested-functions
title: Functions and parentheses can be nested deeply
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: cake, type: VARCHAR(20), path: $.cake}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"cake":"chocolate cream cake"}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "CAKES" ("functions" VARCHAR(20), "parentheses" VARCHAR(20));
  CREATE OR REPLACE PUMP "PEEL" AS INSERT INTO "CAKES"
    SELECT STREAM SUBSTRING(SUBSTRING(SUBSTRING(SUBSTRING(SUBSTRING(SUBSTRING(SUBSTRING(SUBSTRING(SUBSTRING(SUBSTRING(SUBSTRING(SUBSTRING(SUBSTRING(SUBSTRING("cake", 2), 2), 2), 2), 2), 2), 2), 2), 2), 2), 2), 2), 2), 2),
           (((((((((((((((((((((((((((((("cake"))))))))))))))))))))))))))))))
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    CAKES:
      order: exact
      rows:
        - {functions: m cake, parentheses: chocolate cream cake}
  errors: []
why: >
  Each SUBSTRING removes one letter.
