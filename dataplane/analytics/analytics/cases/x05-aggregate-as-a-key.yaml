id: x05-aggregate-as-a-key
title: An aggregate cannot be a key of GROUP BY
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: pears, type: INTEGER, path: $.pears}
sql: |
  CREATE OR REPLACE STREAM "CRATES" ("sum" INTEGER);
  CREATE OR REPLACE PUMP "WEIGH" AS INSERT INTO "CRATES"
    SELECT STREAM SUM("pears") FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY FLOOR(s.ROWTIME TO MINUTE), SUM("pears");
expected:
  refused: a key cannot have aggregate or window functions
why: >
  The keys decide which rows are added up, so they must be known before.
