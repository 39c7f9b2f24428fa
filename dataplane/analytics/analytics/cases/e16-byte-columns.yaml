id: e16-byte-columns
title: JSON values in columns of bytes
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: id, type: INTEGER, path: $.id}
    - {name: left, type: BINARY(1), path: $.left}
    - {name: right, type: VARBINARY(1), path: $.right}
  records:
    - {at: '2031-04-09 08:00:01.000', data: '{"id":1,"left":true,"right":"X''01''"}'}
    - {at: '2031-04-09 08:00:02.000', data: '{"id":2,"left":"X''00''","right":false}'}
    - {at: '2031-04-09 08:00:03.000', data: '{"id":3,"left":"X''7F''","right":true}'}
    - {at: '2031-04-09 08:00:04.000', data: '{"id":4,"left":1}'}
    - {at: '2031-04-09 08:00:05.000', data: '{"id":5,"left":"7F"}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "PAIRS" ("id" INTEGER, "equal" BOOLEAN);
  CREATE OR REPLACE PUMP "COMPARE" AS INSERT INTO "PAIRS" SELECT STREAM "id", "left" = "right" FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    PAIRS:
      order: exact
      rows:
        - {id: 1, equal: true}
        - {id: 2, equal: true}
        - {id: 3, equal: false}
  errors:
    - {record: 4}
    - {record: 5}
why: >
  true sets the lowest bit. A text must have the form of a binary literal, and numbers are refused.
