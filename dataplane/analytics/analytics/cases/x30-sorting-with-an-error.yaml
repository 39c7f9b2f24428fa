id: x30-sorting-with-an-error
title: ORDER BY leaves out only the row that fails
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: id, type: INTEGER, path: $.id}
    - {name: friends, type: INTEGER, path: $.friends}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"id":1,"friends":4}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"id":2,"friends":2}'}
    - {at: '2026-05-16 08:00:03.000', data: '{"id":3,"friends":0}'}
    - {at: '2026-05-16 08:00:04.000', data: '{"id":4,"friends":5}'}
    - {at: '2026-05-16 08:01:05.000', data: '{"id":5,"friends":1}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "SHARES" ("id" INTEGER);
  CREATE OR REPLACE PUMP "SORT_SHARES" AS INSERT INTO "SHARES"
    SELECT STREAM "id" FROM "SOURCE_SQL_STREAM_001" AS s ORDER BY FLOOR(s.ROWTIME TO MINUTE), 60 / "friends";
expected:
  streams:
    SHARES:
      order: exact
      rows:
        - {id: 4}
        - {id: 1}
        - {id: 2}
        - {id: 5}
  errors:
    - {pump: SORT_SHARES, rowtime: '2026-05-16 08:00:03.000'}
