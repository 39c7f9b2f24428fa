id: x01-functions-of-aggregates
title: Functions can take aggregates as arguments
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: shelf, type: VARCHAR(1), path: $.shelf}
    - {name: books, type: INTEGER, path: $.books}
    - {name: lent, type: TIMESTAMP, path: $.lent}
  records:
    - {at: '2026-05-16 08:05:10.000', data: '{"shelf":"A","books":-4,"lent":"2026-05-16 07:55:00"}'}
    - {at: '2026-05-16 08:06:20.000', data: '{"shelf":"A","books":1,"lent":"2026-05-16 07:58:30"}'}
    - {at: '2026-05-16 08:07:30.000', data: '{"shelf":"B"}'}
  clock: '2026-05-16 09:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "SHELVES" ("shelf" VARCHAR(1), "sum" INTEGER, "sum_or_zero" INTEGER, "size" INTEGER, "last" BIGINT, "first_seen" VARCHAR(5));
  CREATE OR REPLACE PUMP "ADD" AS INSERT INTO "SHELVES"
    SELECT STREAM "shelf", SUM("books"), COALESCE(SUM("books"), 0), ABS(SUM("books")), UNIX_TIMESTAMP(MAX("lent")),
           TIMESTAMP_TO_CHAR('HH:mm', MIN(s.ROWTIME))
    FROM "SOURCE_SQL_STREAM_001" AS s
    GROUP BY "shelf", FLOOR(s.ROWTIME TO HOUR);
expected:
  streams:
    SHELVES:
      order: any
      rows:
        - {'@rowtime': '2026-05-16 09:00:00.000', shelf: A, sum: -3, sum_or_zero: -3, size: 3, last: 1778918310000, first_seen: '08:05'}
        - {'@rowtime': '2026-05-16 09:00:00.000', shelf: B, sum: null, sum_or_zero: 0, size: null, last: null, first_seen: '08:07'}
  errors: []
why: >
  The sum of no values is NULL, so COALESCE returns 0 for shelf B.
