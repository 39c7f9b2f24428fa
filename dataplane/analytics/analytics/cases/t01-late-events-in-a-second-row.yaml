id: t01-late-events-in-a-second-row
title: A late event gives a second row for its minute
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: bed, type: VARCHAR(4), path: $.bed}
    - {name: taken, type: TIMESTAMP, path: $.taken}
  records:
    - {at: '2025-03-09 08:00:10.000', data: '{"bed":"b1","taken":"2025-03-09 08:00:05.0"}'}
    - {at: '2025-03-09 08:00:50.000', data: '{"bed":"b1","taken":"2025-03-09 08:00:48.0"}'}
    - {at: '2025-03-09 08:01:05.000', data: '{"bed":"b1","taken":"2025-03-09 08:00:59.0"}'}
    - {at: '2025-03-09 08:01:20.000', data: '{"bed":"b1","taken":"2025-03-09 08:01:15.0"}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "MOISTURE" ("bed" VARCHAR(4), "minute" TIMESTAMP, "n" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "MOISTURE"
    SELECT STREAM "bed", STEP("taken" BY INTERVAL '60' SECOND), COUNT(*) FROM "SOURCE_SQL_STREAM_001"
    GROUP BY "bed", STEP("taken" BY INTERVAL '60' SECOND), STEP("SOURCE_SQL_STREAM_001".ROWTIME BY INTERVAL '60' SECOND);
expected:
  streams:
    MOISTURE:
      order: any
      rows:
        - {'@rowtime': '2025-03-09 08:01:00.000', bed: b1, minute: '2025-03-09 08:00:00.000', 'n': 2}
        - {'@rowtime': '2025-03-09 08:02:00.000', bed: b1, minute: '2025-03-09 08:00:00.000', 'n': 1}
        - {'@rowtime': '2025-03-09 08:02:00.000', bed: b1, minute: '2025-03-09 08:01:00.000', 'n': 1}
  errors: []
why: >
  The third reading was taken at 08:00:59 and read at 08:01:05. The first minute is already complete then, so
  the reading gets a row of its own.
