id: v23-cast-to-interval
title: CAST reads an interval from a text
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: delay, type: VARCHAR(5), path: $.delay}
    - {name: t, type: TIMESTAMP, path: $.t}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"delay":"15","t":"2024-09-12 08:00:00"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("later" TIMESTAMP);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           "t" + CAST("delay" AS INTERVAL MINUTE)
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {later: '2024-09-12 08:15:00.000'}
  errors: []
