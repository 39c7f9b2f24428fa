id: t44-warning-in-four-steps
title: Four pumps and a reference table
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: well, type: VARCHAR(2), path: $.well}
    - {name: bar, type: INTEGER, path: $.bar}
  records:
    - {at: '2025-03-09 08:00:05.000', data: '{"well":"w1","bar":12}'}
    - {at: '2025-03-09 08:00:10.000', data: '{"well":"w1","bar":null}'}
    - {at: '2025-03-09 08:00:20.000', data: '{"well":"w1","bar":14}'}
    - {at: '2025-03-09 08:01:10.000', data: '{"well":"w1","bar":20}'}
    - {at: '2025-03-09 08:01:11.000', data: '{"well":"w2","bar":40}'}
    - {at: '2025-03-09 08:07:30.000', data: '{"well":"w1","bar":30}'}
  clock: '2025-03-09 08:30:00.000'
reference_table:
  name: limits
  format: CSV
  column_delimiter: ","
  row_delimiter: "\n"
  columns:
    - {name: well, type: VARCHAR(2)}
    - {name: most, type: INTEGER}
  data: |
    w1,10
    w2,50
sql: |
  CREATE OR REPLACE STREAM "VALID" ("well" VARCHAR(2), "bar" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "VALID" SELECT STREAM "well", "bar" FROM "SOURCE_SQL_STREAM_001" WHERE "bar" IS NOT NULL;
  CREATE OR REPLACE STREAM "MINUTES" ("well" VARCHAR(2), "bar" INTEGER);
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "MINUTES"
    SELECT STREAM "well", AVG("bar") FROM "VALID" GROUP BY "well", FLOOR("VALID".ROWTIME TO MINUTE);
  CREATE OR REPLACE STREAM "HIGH" ("well" VARCHAR(2), "bar" INTEGER);
  CREATE OR REPLACE PUMP "P3" AS INSERT INTO "HIGH"
    SELECT STREAM m."well", m."bar" FROM "MINUTES" AS m JOIN "limits" AS l ON m."well" = l."well" WHERE m."bar" > l."most";
  CREATE OR REPLACE STREAM "WARNINGS" ("well" VARCHAR(2), "bar" INTEGER);
  CREATE OR REPLACE PUMP "P4" AS INSERT INTO "WARNINGS"
    SELECT STREAM "well", "bar" FROM (
      SELECT STREAM "well", "bar", COUNT(*) OVER (PARTITION BY "well" RANGE INTERVAL '5' MINUTE PRECEDING) AS seen FROM "HIGH")
    WHERE seen = 1;
expected:
  streams:
    HIGH:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:01:00.000', well: w1, bar: 13}
        - {'@rowtime': '2025-03-09 08:02:00.000', well: w1, bar: 20}
        - {'@rowtime': '2025-03-09 08:08:00.000', well: w1, bar: 30}
    WARNINGS:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:01:00.000', well: w1, bar: 13}
        - {'@rowtime': '2025-03-09 08:08:00.000', well: w1, bar: 30}
  errors: []
why: >
  The second high minute follows a warning of the last five minutes. The third is six minutes after the
  second.
