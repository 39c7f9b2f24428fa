id: e15-time-columns
title: Texts become dates and times, other JSON values do not
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: id, type: INTEGER, path: $.id}
    - {name: day, type: DATE, path: $.day}
    - {name: moment, type: TIMESTAMP, path: $.moment}
  records:
    - {at: '2031-04-09 08:00:01.000', data: '{"id":1,"day":"2031-02-28","moment":"2031-02-28 18:35:44.5"}'}
    - {at: '2031-04-09 08:00:02.000', data: '{"id":2,"day":null,"moment":"2031-02-28T18:35:44.123987"}'}
    - {at: '2031-04-09 08:00:03.000', data: '{"id":3,"moment":1929983744000}'}
    - {at: '2031-04-09 08:00:04.000', data: '{"id":4,"day":true}'}
    - {at: '2031-04-09 08:00:05.000', data: '{"id":5,"moment":"soon"}'}
    - {at: '2031-04-09 08:00:06.000', data: '{"id":6,"day":{"year":2031}}'}
    - {at: '2031-04-09 08:00:07.000', data: '{"id":7,"day":"2031-02-29"}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "TIMES" ("id" INTEGER, "day" VARCHAR(10), "moment" TIMESTAMP);
  CREATE OR REPLACE PUMP "COPY" AS INSERT INTO "TIMES"
    SELECT STREAM "id", CAST("day" AS VARCHAR(10)), "moment" FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    TIMES:
      order: exact
      rows:
        - {id: 1, day: '2031-02-28', moment: '2031-02-28 18:35:44.500'}
        - {id: 2, day: null, moment: '2031-02-28 18:35:44.123'}
  errors:
    - {record: 3}
    - {record: 4}
    - {record: 5}
    - {record: 6}
    - {record: 7}
why: >
  A number of milliseconds is no time: such a column must be a BIGINT, which TO_TIMESTAMP converts. 2031 has no
  29 February.
