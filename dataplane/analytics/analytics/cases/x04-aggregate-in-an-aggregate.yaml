id: x04-aggregate-in-an-aggregate
title: An aggregate cannot be in another aggregate
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: pears, type: INTEGER, path: $.pears}
sql: |
  CREATE OR REPLACE STREAM "CRATES" ("sum" INTEGER, "mean" INTEGER);
  CREATE OR REPLACE PUMP "WEIGH" AS INSERT INTO "CRATES"
    SELECT STREAM SUM("pears"), AVG(SUM("pears")) FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY FLOOR(s.ROWTIME TO MINUTE);
expected:
  refused: AVG cannot have aggregate or window functions
why: >
  A subquery can add up the pears first.
