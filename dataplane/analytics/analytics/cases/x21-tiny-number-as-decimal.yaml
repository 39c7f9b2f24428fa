id: x21-tiny-number-as-decimal
title: A number that is too small for DECIMAL becomes 0
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: number, type: DOUBLE, path: $.number}
    - {name: text, type: VARCHAR(9), path: $.text}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"number":1e-50,"text":"1e-50"}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"number":-3e-99,"text":"-3e-99"}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "GRAMS" ("number" DECIMAL(5,2), "text" DECIMAL(5,2));
  CREATE OR REPLACE PUMP "WEIGH" AS INSERT INTO "GRAMS"
    SELECT STREAM CAST("number" AS DECIMAL(5,2)), CAST("text" AS DECIMAL(5,2)) FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    GRAMS:
      order: exact
      rows:
        - {number: 0, text: 0}
        - {number: 0, text: 0}
  errors: []
