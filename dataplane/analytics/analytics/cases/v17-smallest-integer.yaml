id: v17-smallest-integer
title: The smallest INTEGER has no positive counterpart
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: i, type: INTEGER, path: $.i}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"i":-2147483648}'}
    - {at: '2024-09-12 07:30:02.000', data: '{"i":-5}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "NEGATED" ("x" INTEGER);
  CREATE OR REPLACE PUMP "NEGATED_PUMP" AS INSERT INTO "NEGATED" SELECT STREAM -"i" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "ABSOLUTE" ("x" INTEGER);
  CREATE OR REPLACE PUMP "ABSOLUTE_PUMP" AS INSERT INTO "ABSOLUTE" SELECT STREAM ABS("i") FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    NEGATED:
      order: exact
      rows:
        - {x: 5}
    ABSOLUTE:
      order: exact
      rows:
        - {x: 5}
  errors:
    - {pump: NEGATED_PUMP, rowtime: '2024-09-12 07:30:01.000'}
    - {pump: ABSOLUTE_PUMP, rowtime: '2024-09-12 07:30:01.000'}
why: >
  2147483648 does not fit INTEGER, so the row is an error row, as for every overflow.
