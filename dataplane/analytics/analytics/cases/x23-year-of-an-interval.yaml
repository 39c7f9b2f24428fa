id: x23-year-of-an-interval
title: An interval has no years
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: start, type: TIMESTAMP, path: $.start}
sql: |
  CREATE OR REPLACE STREAM "AGES" ("years" INTEGER);
  CREATE OR REPLACE PUMP "MEASURE" AS INSERT INTO "AGES"
    SELECT STREAM EXTRACT(YEAR FROM (s.ROWTIME - "start") DAY) FROM "SOURCE_SQL_STREAM_001" AS s;
expected:
  refused: an interval has days, hours, minutes and seconds, but no months and years
