id: t46-columns-beside-the-forest
title: The forest passes on all columns of its query
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: place, type: VARCHAR(5), path: $.place}
    - {name: price, type: 'DECIMAL(5,2)', path: $.price}
    - {name: hits, type: INTEGER, path: $.hits}
    - {name: at, type: TIMESTAMP, path: $.at}
    - {name: fresh, type: BOOLEAN, path: $.fresh}
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"place":"north","price":9.99,"hits":3,"at":"2025-03-09 07:59:59.0","fresh":true}'}
    - {at: '2025-03-09 08:00:02.000', data: '{"place":null,"price":null,"hits":4,"at":null,"fresh":null}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "ALL_COLUMNS" ("place" VARCHAR(5), "price" DECIMAL(5,2), "hits" INTEGER, "at" TIMESTAMP, "fresh" BOOLEAN, "score" DOUBLE);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "ALL_COLUMNS"
    SELECT STREAM * FROM TABLE(RANDOM_CUT_FOREST(CURSOR(SELECT STREAM * FROM "SOURCE_SQL_STREAM_001")));
  CREATE OR REPLACE STREAM "SCORES" ("hits" INTEGER, "score" DOUBLE);
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "SCORES"
    SELECT STREAM f."double", f.ANOMALY_SCORE
    FROM TABLE(RANDOM_CUT_FOREST(CURSOR(SELECT STREAM "hits" * 2 AS "double" FROM "SOURCE_SQL_STREAM_001"), 100, 256, 100000, 1)) AS f;
  CREATE OR REPLACE STREAM "JOINED_BACK" ("place" VARCHAR(5), "score" DOUBLE);
  CREATE OR REPLACE PUMP "P3" AS INSERT INTO "JOINED_BACK"
    SELECT STREAM s."place", r."score" FROM "SCORES" AS r JOIN "SOURCE_SQL_STREAM_001" AS s ON r."hits" = 2 * s."hits";
expected:
  streams:
    ALL_COLUMNS:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:00:01.000', place: north, price: 9.99, hits: 3, at: '2025-03-09 07:59:59.000', fresh: true, score: 0.0}
        - {'@rowtime': '2025-03-09 08:00:02.000', place: null, price: null, hits: 4, at: null, fresh: null, score: 0.0}
    SCORES:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:00:01.000', hits: 6, score: 0.0}
        - {'@rowtime': '2025-03-09 08:00:02.000', hits: 8, score: 0.0}
    JOINED_BACK:
      order: exact
      rows:
        - {place: north, score: 0.0}
        - {place: null, score: 0.0}
  errors: []
why: >
  Texts, decimals, times and conditions pass through. The score keeps the time of its row, so it can be joined
  with the source.
