id: e41-row-path
title: A path leads to the rows of a record
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $.batch.events
  columns:
    - {name: id, type: INTEGER, path: $.id}
    - {name: name, type: VARCHAR(8), path: '$.batch.events[0:].user.name'}
  records:
    - {at: '2024-05-06 10:00:00.000', data: '{"batch": {"events": [{"id": 1, "user": {"name": "ada"}}, {"id": 2}]}}'}
    - {at: '2024-05-06 10:00:01.000', data: '{"batch": {"events": {"id": 3, "user": {"name": "bob"}}}}'}
    - {at: '2024-05-06 10:00:02.000', data: '{"batch": {}}'}
    - {at: '2024-05-06 10:00:03.000', data: '[{"batch": {"events": []}}, {"batch": {"events": [{"id": 4}]}}]'}
    - {at: '2024-05-06 10:00:04.000', data: '{"batch": {"events": []}}'}
sql: |
  CREATE STREAM "OUT1" ("id" INTEGER, "name" VARCHAR(8));
  CREATE PUMP "P1" AS INSERT INTO "OUT1" SELECT STREAM "id", "name" FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {id: 1, name: ada}
        - {id: 2, name: null}
        - {id: 3, name: bob}
        - {id: 4, name: null}
  errors:
    - {record: 3}
why: >
  The paths of columns begin at the row. One that repeats the path of the rows begins at the record.
