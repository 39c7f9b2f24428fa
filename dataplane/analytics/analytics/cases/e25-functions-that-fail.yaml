id: e25-functions-that-fail
title: A function that fails makes an error row
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: whole, type: INTEGER, path: $.whole}
    - {name: part, type: INTEGER, path: $.part}
    - {name: word, type: VARCHAR(8), path: $.word}
    - {name: removed, type: VARCHAR(2), path: $.removed}
    - {name: start, type: INTEGER, path: $.start}
    - {name: length, type: INTEGER, path: $.length}
  records:
    - {at: '2031-04-09 08:00:01.000', data: '{"whole":11,"part":2,"word":"42","removed":"x","start":1,"length":1}'}
    - {at: '2031-04-09 08:00:02.000', data: '{"whole":11,"part":0,"word":"many","removed":"xy","start":0,"length":-1}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "RESULTS" ("from" VARCHAR(8), "number" DOUBLE, "text" VARCHAR(8));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "RESULTS" ("from", "number")
    SELECT STREAM 'P1', "whole" / "part" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "RESULTS" ("from", "number")
    SELECT STREAM 'P2', CAST("whole" AS DOUBLE) / "part" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE PUMP "P3" AS INSERT INTO "RESULTS" ("from", "number")
    SELECT STREAM 'P3', MOD("whole", "part") FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE PUMP "P4" AS INSERT INTO "RESULTS" ("from", "number")
    SELECT STREAM 'P4', LN("part") FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE PUMP "P5" AS INSERT INTO "RESULTS" ("from", "number")
    SELECT STREAM 'P5', LOG10("part") FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE PUMP "P6" AS INSERT INTO "RESULTS" ("from", "number")
    SELECT STREAM 'P6', POWER("part", -1) FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE PUMP "P7" AS INSERT INTO "RESULTS" ("from", "number")
    SELECT STREAM 'P7', CAST("word" AS INTEGER) FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE PUMP "P8" AS INSERT INTO "RESULTS" ("from", "text")
    SELECT STREAM 'P8', REGEX_REPLACE('a-b', '-', '+', "start", 0) FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE PUMP "P9" AS INSERT INTO "RESULTS" ("from", "text")
    SELECT STREAM 'P9', TRIM(BOTH "removed" FROM 'xabx') FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE PUMP "P10" AS INSERT INTO "RESULTS" ("from", "text")
    SELECT STREAM 'P10', OVERLAY('12345' PLACING 'z' FROM 2 FOR "length") FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    RESULTS:
      order: any
      rows:
        - {from: P1, number: 5.0, text: null}
        - {from: P2, number: 5.5, text: null}
        - {from: P3, number: 1.0, text: null}
        - {from: P4, number: 0.6931471805599453, text: null}
        - {from: P5, number: 0.3010299956639812, text: null}
        - {from: P6, number: 0.5, text: null}
        - {from: P7, number: 42.0, text: null}
        - {from: P8, number: null, text: a+b}
        - {from: P9, number: null, text: ab}
        - {from: P10, number: null, text: 1z345}
  errors:
    - {pump: P1, rowtime: '2031-04-09 08:00:02.000'}
    - {pump: P2, rowtime: '2031-04-09 08:00:02.000'}
    - {pump: P3, rowtime: '2031-04-09 08:00:02.000'}
    - {pump: P4, rowtime: '2031-04-09 08:00:02.000'}
    - {pump: P5, rowtime: '2031-04-09 08:00:02.000'}
    - {pump: P6, rowtime: '2031-04-09 08:00:02.000'}
    - {pump: P7, rowtime: '2031-04-09 08:00:02.000'}
    - {pump: P8, rowtime: '2031-04-09 08:00:02.000'}
    - {pump: P9, rowtime: '2031-04-09 08:00:02.000'}
    - {pump: P10, rowtime: '2031-04-09 08:00:02.000'}
why: >
  The first record has valid arguments for all functions, the second one for none.
