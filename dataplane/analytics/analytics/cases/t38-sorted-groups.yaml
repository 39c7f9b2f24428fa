id: t38-sorted-groups
title: The groups of a window can be sorted
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: page, type: VARCHAR(5), path: $.page}
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"page":"about"}'}
    - {at: '2025-03-09 08:00:02.000', data: '{"page":"home"}'}
    - {at: '2025-03-09 08:00:03.000', data: '{"page":"home"}'}
    - {at: '2025-03-09 08:00:04.000', data: '{"page":"blog"}'}
    - {at: '2025-03-09 08:00:05.000', data: '{"page":"home"}'}
    - {at: '2025-03-09 08:00:06.000', data: '{"page":"blog"}'}
    - {at: '2025-03-09 08:01:00.000', data: '{"page":"about"}'}
    - {at: '2025-03-09 08:01:01.000', data: '{"page":"blog"}'}
    - {at: '2025-03-09 08:01:02.000', data: '{"page":"about"}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "PAGES" ("page" VARCHAR(5), "views" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "PAGES"
    SELECT STREAM "page", COUNT(*) FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY "page", FLOOR(s.ROWTIME TO MINUTE)
    ORDER BY FLOOR(s.ROWTIME TO MINUTE), COUNT(*) DESC;
  CREATE OR REPLACE STREAM "WITH_ALIAS" ("page" VARCHAR(5), "views" INTEGER);
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "WITH_ALIAS"
    SELECT STREAM "page", COUNT(*) AS page_views FROM "SOURCE_SQL_STREAM_001" AS s GROUP BY "page", FLOOR(s.ROWTIME TO MINUTE)
    ORDER BY FLOOR(s.ROWTIME TO MINUTE), page_views DESC;
expected:
  streams:
    PAGES:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:01:00.000', page: home, views: 3}
        - {'@rowtime': '2025-03-09 08:01:00.000', page: blog, views: 2}
        - {'@rowtime': '2025-03-09 08:01:00.000', page: about, views: 1}
        - {'@rowtime': '2025-03-09 08:02:00.000', page: about, views: 2}
        - {'@rowtime': '2025-03-09 08:02:00.000', page: blog, views: 1}
    WITH_ALIAS:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:01:00.000', page: home, views: 3}
        - {'@rowtime': '2025-03-09 08:01:00.000', page: blog, views: 2}
        - {'@rowtime': '2025-03-09 08:01:00.000', page: about, views: 1}
        - {'@rowtime': '2025-03-09 08:02:00.000', page: about, views: 2}
        - {'@rowtime': '2025-03-09 08:02:00.000', page: blog, views: 1}
  errors: []
