id: x43-quoted-part-of-a-log-pattern
title: The pattern of REGEX_LOG_PARSE can have a quoted part
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: line, type: VARCHAR(20), path: $.line}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"line":"38 (*) sold"}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"line":"40 * new"}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "NOTES" ("size" VARCHAR(9), "note" VARCHAR(9));
  CREATE OR REPLACE PUMP "READ" AS INSERT INTO "NOTES"
    SELECT STREAM q.r.COLUMN1, q.r.COLUMN2
    FROM (SELECT STREAM REGEX_LOG_PARSE("line", '([0-9]+) \Q(*)\E (.*)') AS r FROM "SOURCE_SQL_STREAM_001") AS q;
expected:
  streams:
    NOTES:
      order: exact
      rows:
        - {size: '38', note: sold}
        - {size: null, note: null}
  errors: []
why: >
  The parentheses between \Q and \E are text, so they are no group.
