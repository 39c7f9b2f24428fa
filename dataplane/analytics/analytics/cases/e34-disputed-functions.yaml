id: e34-disputed-functions
title: Functions for which the documents contradict each other
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: word, type: VARCHAR(8), path: $.word}
    - {name: depth, type: INTEGER, path: $.depth}
    - {name: begin, type: TIMESTAMP, path: $.begin}
    - {name: end, type: TIMESTAMP, path: $.end}
  records:
    - {at: '2031-04-09 08:00:01.000', data: '{"word":"amber","depth":-7,"begin":"1969-12-30 01:00:00.0","end":"1970-01-13 05:00:00.0"}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "RESULTS" ("from_form" VARCHAR(8), "comma_form" VARCHAR(8), "step" INTEGER, "begin" TIMESTAMP,
    "end" TIMESTAMP, "length" BIGINT, "length_of_numbers" BIGINT);
  CREATE OR REPLACE PUMP "CALCULATE" AS INSERT INTO "RESULTS"
    SELECT STREAM SUBSTRING("word" FROM 9), SUBSTRING("word", 9), STEP("depth" BY 5), STEP("begin" BY INTERVAL '5' DAY),
      STEP("end" BY INTERVAL '5' DAY), TSDIFF("begin", "end"), TSDIFF(UNIX_TIMESTAMP("begin"), UNIX_TIMESTAMP("end"))
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    RESULTS:
      order: exact
      rows:
        - from_form: ''
          comma_form: null
          step: -10
          begin: '1969-12-27 00:00:00.000'
          end: '1970-01-11 00:00:00.000'
          length: 1224000000
          length_of_numbers: 1224000000
  errors: []
why: >
  Steps are counted from 1970, also backwards. TSDIFF subtracts its first argument from the second: 14 days and
  4 hours.
