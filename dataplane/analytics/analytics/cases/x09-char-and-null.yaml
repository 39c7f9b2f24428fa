id: x09-char-and-null
title: A CHAR value can be compared with NULL and with shorter texts
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: code, type: CHAR(4), path: $.code}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"code":"ab"}'}
    - {at: '2026-05-16 08:00:02.000', data: '{}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "CODES" ("is_null" VARCHAR(7), "is_ab" VARCHAR(3), "not_ab" CHAR(4), "not_cd" CHAR(4));
  CREATE OR REPLACE PUMP "COMPARE" AS INSERT INTO "CODES"
    SELECT STREAM CASE WHEN "code" = NULL THEN 'yes' WHEN "code" <> NULL THEN 'no' ELSE 'unknown' END,
           CASE WHEN "code" = 'ab' THEN 'yes' ELSE 'no' END,
           NULLIF("code", 'ab'),
           NULLIF("code", 'cd')
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    CODES:
      order: exact
      rows:
        - {is_null: unknown, is_ab: 'yes', not_ab: null, not_cd: 'ab  '}
        - {is_null: unknown, is_ab: 'no', not_ab: null, not_cd: null}
  errors: []
why: >
  The blanks at the end of a CHAR value do not count in comparisons. A comparison with NULL is neither true
  nor false.
