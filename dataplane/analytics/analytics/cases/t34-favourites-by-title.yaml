id: t34-favourites-by-title
title: The most frequent titles of the reference table
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: code, type: VARCHAR(2), path: $.code}
  records:
    - {at: '2025-03-09 08:00:05.000', data: '{"code":"k1"}'}
    - {at: '2025-03-09 08:00:10.000', data: '{"code":"k2"}'}
    - {at: '2025-03-09 08:00:15.000', data: '{"code":"k1"}'}
    - {at: '2025-03-09 08:00:20.000', data: '{"code":"k3"}'}
    - {at: '2025-03-09 08:00:25.000', data: '{"code":"k4"}'}
    - {at: '2025-03-09 08:00:30.000', data: '{"code":"k3"}'}
    - {at: '2025-03-09 08:00:35.000', data: '{"code":"k1"}'}
    - {at: '2025-03-09 08:00:40.000', data: '{"code":"k9"}'}
    - {at: '2025-03-09 08:00:45.000', data: '{"code":"k9"}'}
    - {at: '2025-03-09 08:00:50.000', data: '{"code":"k9"}'}
  clock: '2025-03-09 08:30:00.000'
reference_table:
  name: books
  format: CSV
  column_delimiter: ","
  row_delimiter: "\n"
  columns:
    - {name: code, type: VARCHAR(2)}
    - {name: title, type: VARCHAR(8)}
  data: |
    k1,Dune
    k2,Dune
    k3,Emma
    k4,Ulysses
sql: |
  CREATE OR REPLACE STREAM "TOP" ("title" VARCHAR(8), "n" BIGINT);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "TOP"
    SELECT STREAM ITEM, ITEM_COUNT FROM TABLE(TOP_K_ITEMS_TUMBLING(
      CURSOR(SELECT STREAM b."title" FROM "SOURCE_SQL_STREAM_001" AS s JOIN "books" AS b ON s."code" = b."code"), 'title', 2, 60));
expected:
  streams:
    TOP:
      order: any
      rows:
        - {title: Dune, 'n': 4}
        - {title: Emma, 'n': 2}
  errors: []
why: >
  Two codes have the same title. The code k9 is not in the table, so the join drops it before the count.
