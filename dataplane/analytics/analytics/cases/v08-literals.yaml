id: v08-literals
title: Literals of all types
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: 'n', type: INTEGER, path: $.n}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"n":1}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("quote" VARCHAR(20), "empty" VARCHAR(20), "degree" VARCHAR(20), "backslash" VARCHAR(20), "plain_backslash" VARCHAR(20), "other_escape" VARCHAR(20), "whole" INTEGER, "decimal" DECIMAL(5,2), "float" DOUBLE, "large" BIGINT, "day" DATE, "time" TIME, "moment" TIMESTAMP);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           'the miller''s mill',
           '',
           U&'21\00b0 at 5 o''clock',
           u&'a\\b',
           'a\\b',
           U&'21!00b0!!' UESCAPE '!',
           12 / 5,
           12.5,
           1.5e2 / 4,
           5000000000 / 3,
           DATE '2024-02-29',
           TIME '23:59:59',
           TIMESTAMP '2024-02-29 23:59:59'
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {quote: 'the miller''s mill', empty: '', degree: '21° at 5 o''clock', backslash: 'a\b', plain_backslash: 'a\\b', other_escape: '21°!', whole: 2, decimal: 12.5, float: 37.5, large: 1666666666, day: '2024-02-29', time: '23:59:59.000', moment: '2024-02-29 23:59:59.000'}
  errors: []
why: >
  Only a text after U& has escapes, and UESCAPE changes their character. 12 is an INTEGER and 5000000000 a
  BIGINT, so their quotients have no fraction. 1.5e2 is a DOUBLE.
