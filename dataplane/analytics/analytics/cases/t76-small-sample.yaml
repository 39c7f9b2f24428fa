id: t76-small-sample
title: The sample of a forest has at least 10 rows
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: k, type: VARCHAR(3), path: $.k}
    - {name: v, type: INTEGER, path: $.v}
    - {name: t, type: TIMESTAMP, path: $.t}
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"k":"a","v":1,"t":"2025-03-09 08:00:00.0"}'}
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("s" DOUBLE);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM ANOMALY_SCORE FROM TABLE(RANDOM_CUT_FOREST(CURSOR(SELECT STREAM "v" FROM "SOURCE_SQL_STREAM_001"), 100, 9));
expected:
  refused: "RANDOM_CUT_FOREST: the sample size must be a number from 10 to 1000"
