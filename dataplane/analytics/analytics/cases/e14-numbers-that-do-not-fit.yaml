id: e14-numbers-that-do-not-fit
title: Values outside the range of a number column are errors
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: id, type: INTEGER, path: $.id}
    - {name: tiny, type: TINYINT, path: $.tiny}
    - {name: small, type: SMALLINT, path: $.small}
    - {name: whole, type: INTEGER, path: $.whole}
    - {name: big, type: BIGINT, path: $.big}
    - {name: exact, type: 'DECIMAL(5,2)', path: $.exact}
    - {name: ratio, type: DOUBLE, path: $.ratio}
  records:
    - {at: '2031-04-09 08:00:01.000', data: '{"id":1,"tiny":127}'}
    - {at: '2031-04-09 08:00:02.000', data: '{"id":2,"tiny":128}'}
    - {at: '2031-04-09 08:00:03.000', data: '{"id":3,"small":-32769}'}
    - {at: '2031-04-09 08:00:04.000', data: '{"id":4,"whole":2147483648}'}
    - {at: '2031-04-09 08:00:05.000', data: '{"id":5,"big":9223372036854775808}'}
    - {at: '2031-04-09 08:00:06.000', data: '{"id":6,"exact":1000}'}
    - {at: '2031-04-09 08:00:07.000', data: '{"id":7,"exact":1.005}'}
    - {at: '2031-04-09 08:00:08.000', data: '{"id":8,"ratio":"fast"}'}
    - {at: '2031-04-09 08:00:09.000', data: '{"id":9,"whole":[1]}'}
    - {at: '2031-04-09 08:00:10.000', data: '{"id":10,"ratio":{"v":1}}'}
    - {at: '2031-04-09 08:00:11.000', data: '{"id":11,"exact":999.99}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "GOOD" ("id" INTEGER);
  CREATE OR REPLACE PUMP "COPY" AS INSERT INTO "GOOD" SELECT STREAM "id" FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    GOOD:
      order: exact
      rows:
        - {id: 1}
        - {id: 11}
  errors:
    - {record: 2}
    - {record: 3}
    - {record: 4}
    - {record: 5}
    - {record: 6}
    - {record: 7}
    - {record: 8}
    - {record: 9}
    - {record: 10}
why: >
  Each wrong record has one wrong value. Its whole row is lost, although the pump does not use that column.
