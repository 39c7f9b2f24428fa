id: t18-several-windows
title: Each column can have its own window
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: line, type: VARCHAR(1), path: $.line}
    - {name: stop, type: VARCHAR(1), path: $.stop}
    - {name: riders, type: INTEGER, path: $.riders}
  records:
    - {at: '2025-03-09 08:00:00.000', data: '{"line":"A","stop":"x","riders":4}'}
    - {at: '2025-03-09 08:00:20.000', data: '{"line":"A","stop":"y","riders":6}'}
    - {at: '2025-03-09 08:00:40.000', data: '{"line":"A","stop":"x","riders":2}'}
    - {at: '2025-03-09 08:02:00.000', data: '{"line":"A","stop":"x","riders":10}'}
    - {at: '2025-03-09 08:02:05.000', data: '{"line":"B","stop":"x","riders":1}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("line" VARCHAR(1), "of_line" INTEGER, "of_stop" INTEGER, "most" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM "line", SUM("riders") OVER of_line, COUNT(*) OVER of_stop, MAX("riders") OVER (RANGE INTERVAL '30' SECOND PRECEDING)
    FROM "SOURCE_SQL_STREAM_001"
    WINDOW of_line AS (PARTITION BY "line" RANGE INTERVAL '1' MINUTE PRECEDING), of_stop AS (PARTITION BY "line", "stop" ROWS 1 PRECEDING);
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:00:00.000', line: A, of_line: 4, of_stop: 1, most: 4}
        - {'@rowtime': '2025-03-09 08:00:20.000', line: A, of_line: 10, of_stop: 1, most: 6}
        - {'@rowtime': '2025-03-09 08:00:40.000', line: A, of_line: 12, of_stop: 2, most: 6}
        - {'@rowtime': '2025-03-09 08:02:00.000', line: A, of_line: 10, of_stop: 2, most: 10}
        - {'@rowtime': '2025-03-09 08:02:05.000', line: B, of_line: 1, of_stop: 1, most: 10}
  errors: []
