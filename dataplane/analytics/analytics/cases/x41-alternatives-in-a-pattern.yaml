id: x41-alternatives-in-a-pattern
title: The parts of a SIMILAR pattern can have alternatives
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: tree, type: VARCHAR(20), path: $.tree}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"tree":"elm 12 m"}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"tree":"oak 9 m"}'}
    - {at: '2026-05-16 08:00:03.000', data: '{"tree":"old elm 12 m"}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "TREES" ("with_group" VARCHAR(20), "before" VARCHAR(20), "middle" VARCHAR(20));
  CREATE OR REPLACE PUMP "READ" AS INSERT INTO "TREES"
    SELECT STREAM SUBSTRING("tree" SIMILAR '(oak|elm) #"[0-9]+#" m' ESCAPE '#'),
           SUBSTRING("tree" SIMILAR 'oak|elm#"%#" m' ESCAPE '#'),
           SUBSTRING("tree" SIMILAR '#"oak|elm#" [0-9]+ m' ESCAPE '#')
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    TREES:
      order: exact
      rows:
        - {with_group: '12', before: ' 12', middle: elm}
        - {with_group: '9', before: ' 9', middle: oak}
        - {with_group: null, before: null, middle: null}
  errors: []
why: >
  Each of the three parts is a pattern of its own, and together they match the whole text.
