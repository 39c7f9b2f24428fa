id: e26-results-that-do-not-fit
title: A result that does not fit its type makes an error row
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: big, type: BIGINT, path: $.big}
    - {name: whole, type: INTEGER, path: $.whole}
    - {name: ratio, type: DOUBLE, path: $.ratio}
  records:
    - {at: '2031-04-09 08:00:01.000', data: '{"big":2147483647,"whole":2147483646,"ratio":99.75}'}
    - {at: '2031-04-09 08:00:02.000', data: '{"big":2147483648,"whole":2147483647,"ratio":1000}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "RESULTS" ("from" VARCHAR(8), "whole" INTEGER, "exact" DECIMAL(5,2), "tiny" TINYINT, "big" BIGINT);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "RESULTS" ("from", "whole") SELECT STREAM 'P1', "big" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "RESULTS" ("from", "exact") SELECT STREAM 'P2', "ratio" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE PUMP "P3" AS INSERT INTO "RESULTS" ("from", "tiny") SELECT STREAM 'P3', "ratio" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE PUMP "P4" AS INSERT INTO "RESULTS" ("from", "big")
    SELECT STREAM 'P4', "big" + 9223372034707292160 FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE PUMP "P5" AS INSERT INTO "RESULTS" ("from", "big") SELECT STREAM 'P5', "whole" + 1 FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    RESULTS:
      order: any
      rows:
        - {from: P1, whole: 2147483647}
        - {from: P2, exact: 99.75}
        - {from: P3, tiny: 100}
        - {from: P4, big: 9223372036854775807}
        - {from: P5, big: 2147483647}
  errors:
    - {pump: P1, rowtime: '2031-04-09 08:00:02.000'}
    - {pump: P2, rowtime: '2031-04-09 08:00:02.000'}
    - {pump: P3, rowtime: '2031-04-09 08:00:02.000'}
    - {pump: P4, rowtime: '2031-04-09 08:00:02.000'}
    - {pump: P5, rowtime: '2031-04-09 08:00:02.000'}
why: >
  99.75 is rounded for TINYINT. The sum of two INTEGER values is an INTEGER, also for a BIGINT column.
