id: e35-first-and-last-in-groups
title: FIRST_VALUE and LAST_VALUE need no window in a group
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: shelf, type: INTEGER, path: $.shelf}
    - {name: fruit, type: VARCHAR(8), path: $.fruit}
  records:
    - {at: '2031-04-09 08:00:05.000', data: '{"shelf":1,"fruit":"pear"}'}
    - {at: '2031-04-09 08:00:15.000', data: '{"shelf":1,"fruit":"apple"}'}
    - {at: '2031-04-09 08:00:25.000', data: '{"shelf":1,"fruit":"quince"}'}
    - {at: '2031-04-09 08:00:35.000', data: '{"shelf":1,"fruit":"grape"}'}
    - {at: '2031-04-09 08:01:05.000', data: '{"shelf":1,"fruit":"melon"}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "SHELVES" ("first" VARCHAR(8), "last" VARCHAR(8), "least" VARCHAR(8), "greatest" VARCHAR(8));
  CREATE OR REPLACE PUMP "COLLECT" AS INSERT INTO "SHELVES"
    SELECT STREAM FIRST_VALUE("fruit"), LAST_VALUE("fruit"), MIN("fruit"), MAX("fruit")
    FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY "shelf", STEP(s.ROWTIME BY INTERVAL '60' SECOND);
expected:
  streams:
    SHELVES:
      order: exact
      rows:
        - {first: pear, last: grape, least: apple, greatest: quince}
        - {first: melon, last: melon, least: melon, greatest: melon}
  errors: []
why: >
  The smallest text is the first one in the alphabet.
