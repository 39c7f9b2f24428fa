id: t10-first-and-last-in-order
title: MIN and MAX of texts, times and decimals
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: name, type: VARCHAR(5), path: $.name}
    - {name: born, type: TIMESTAMP, path: $.born}
    - {name: metres, type: 'DECIMAL(4,2)', path: $.metres}
  records:
    - {at: '2025-03-09 08:00:02.000', data: '{"name":"mia","born":"2025-03-09 07:10:00.0","metres":9.5}'}
    - {at: '2025-03-09 08:00:04.000', data: '{"name":"ada","born":"2025-03-09 07:50:00.0","metres":10.25}'}
    - {at: '2025-03-09 08:00:06.000', data: '{"name":"zoe","born":"2025-03-09 06:59:59.0","metres":-1}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("first" VARCHAR(5), "last" VARCHAR(5), "oldest" TIMESTAMP, "youngest" TIMESTAMP,
    "least" DECIMAL(4,2), "most" DECIMAL(4,2), "from" TIMESTAMP, "to" TIMESTAMP);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM MIN("name"), MAX("name"), MIN("born"), MAX("born"), MIN("metres"), MAX("metres"), MIN(s.ROWTIME), MAX(s.ROWTIME)
    FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY FLOOR(s.ROWTIME TO MINUTE);
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {first: ada, last: zoe, oldest: '2025-03-09 06:59:59.000', youngest: '2025-03-09 07:50:00.000', least: -1, most: 10.25, from: '2025-03-09 08:00:02.000', to: '2025-03-09 08:00:06.000'}
  errors: []
why: >
  MIN of a text is the first one in the alphabet. The ROWTIME of the source inside an aggregate is that of
  each input row.
