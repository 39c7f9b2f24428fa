id: t13-time-of-sorted-rows
title: Sorted rows still know the time of their input
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: photo, type: VARCHAR(1), path: $.photo}
    - {name: stars, type: INTEGER, path: $.stars}
  records:
    - {at: '2025-03-09 08:00:01.100', data: '{"photo":"a","stars":2}'}
    - {at: '2025-03-09 08:00:01.600', data: '{"photo":"b","stars":5}'}
    - {at: '2025-03-09 08:00:02.300', data: '{"photo":"c","stars":1}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "SORTED" ("taken" TIMESTAMP, "photo" VARCHAR(1));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "SORTED"
    SELECT STREAM s.ROWTIME, "photo" FROM "SOURCE_SQL_STREAM_001" AS s ORDER BY FLOOR(s.ROWTIME TO SECOND), "stars" DESC;
expected:
  streams:
    SORTED:
      order: exact
      rows:
        - {taken: '2025-03-09 08:00:01.600', photo: b}
        - {taken: '2025-03-09 08:00:01.100', photo: a}
        - {taken: '2025-03-09 08:00:02.300', photo: c}
  errors: []
why: >
  ROWTIME of a source is always the time of its row, also when ORDER BY holds the row back.
