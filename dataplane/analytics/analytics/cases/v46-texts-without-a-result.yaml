id: v46-texts-without-a-result
title: Wrong arguments of text functions make error rows
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: s, type: VARCHAR(20), path: $.s}
    - {name: two, type: VARCHAR(2), path: $.two}
    - {name: zero, type: INTEGER, path: $.zero}
    - {name: negative, type: INTEGER, path: $.negative}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"s":"banana","two":"ab","zero":0,"negative":-1}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "TRIM_TWO" ("x" VARCHAR(20));
  CREATE OR REPLACE PUMP "TRIM_TWO_PUMP" AS INSERT INTO "TRIM_TWO" SELECT STREAM TRIM(BOTH "two" FROM "s") FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "OVERLAY_LENGTH" ("x" VARCHAR(20));
  CREATE OR REPLACE PUMP "OVERLAY_LENGTH_PUMP" AS INSERT INTO "OVERLAY_LENGTH" SELECT STREAM OVERLAY("s" PLACING 'x' FROM 1 FOR "negative") FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "REPLACE_START" ("x" VARCHAR(20));
  CREATE OR REPLACE PUMP "REPLACE_START_PUMP" AS INSERT INTO "REPLACE_START" SELECT STREAM REGEX_REPLACE("s", 'a', 'b', "zero", 0) FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "REPLACE_COUNT" ("x" VARCHAR(20));
  CREATE OR REPLACE PUMP "REPLACE_COUNT_PUMP" AS INSERT INTO "REPLACE_COUNT" SELECT STREAM REGEX_REPLACE("s", 'a', 'b', 1, "negative") FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    TRIM_TWO:
      order: exact
      rows: []
    OVERLAY_LENGTH:
      order: exact
      rows: []
    REPLACE_START:
      order: exact
      rows: []
    REPLACE_COUNT:
      order: exact
      rows: []
  errors:
    - {pump: TRIM_TWO_PUMP, rowtime: '2024-09-12 07:30:01.000'}
    - {pump: OVERLAY_LENGTH_PUMP, rowtime: '2024-09-12 07:30:01.000'}
    - {pump: REPLACE_START_PUMP, rowtime: '2024-09-12 07:30:01.000'}
    - {pump: REPLACE_COUNT_PUMP, rowtime: '2024-09-12 07:30:01.000'}
why: >
  TRIM removes a single character. A length cannot be negative, a start is at least 1, and an occurrence at
  least 0.
