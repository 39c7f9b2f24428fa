id: t19-filter-before-the-window
title: WHERE comes before the window
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: volts, type: INTEGER, path: $.volts}
  records:
    - {at: '2025-03-09 08:00:00.000', data: '{"volts":5}'}
    - {at: '2025-03-09 08:00:10.000', data: '{"volts":50}'}
    - {at: '2025-03-09 08:00:20.000', data: '{"volts":7}'}
    - {at: '2025-03-09 08:00:30.000', data: '{"volts":60}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "FILTER_FIRST" ("volts" INTEGER, "n" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "FILTER_FIRST"
    SELECT STREAM "volts", COUNT(*) OVER (RANGE INTERVAL '1' MINUTE PRECEDING) FROM "SOURCE_SQL_STREAM_001" WHERE "volts" >= 50;
  CREATE OR REPLACE STREAM "WINDOW_FIRST" ("volts" INTEGER, "n" INTEGER);
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "WINDOW_FIRST"
    SELECT STREAM "volts", n FROM (
      SELECT STREAM "volts", COUNT(*) OVER (RANGE INTERVAL '1' MINUTE PRECEDING) AS n FROM "SOURCE_SQL_STREAM_001")
    WHERE "volts" >= 50;
expected:
  streams:
    FILTER_FIRST:
      order: exact
      rows:
        - {volts: 50, 'n': 1}
        - {volts: 60, 'n': 2}
    WINDOW_FIRST:
      order: exact
      rows:
        - {volts: 50, 'n': 2}
        - {volts: 60, 'n': 4}
  errors: []
why: >
  A window only has rows that passed WHERE. A condition for all rows of the window needs a subquery.
