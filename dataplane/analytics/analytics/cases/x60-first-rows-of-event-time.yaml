id: x60-first-rows-of-event-time
title: Streams with event times wait for each other at the start
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: k, type: INTEGER, path: $.k}
    - {name: t, type: TIMESTAMP, path: $.t}
    - {name: kind, type: VARCHAR(5), path: $.kind}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"k":1,"kind":"a","t":"2026-05-16 07:00:10"}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"k":2,"kind":"a","t":"2026-05-16 07:00:20"}'}
    - {at: '2026-05-16 08:00:03.000', data: '{"k":1,"kind":"b","t":"2026-05-16 07:00:05"}'}
    - {at: '2026-05-16 08:00:04.000', data: '{"k":2,"kind":"b","t":"2026-05-16 07:00:15"}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "A" ("k" INTEGER);
  CREATE OR REPLACE PUMP "PA" AS INSERT INTO "A" SELECT STREAM "t" AS ROWTIME, "k" FROM "SOURCE_SQL_STREAM_001" WHERE "kind" = 'a';
  CREATE OR REPLACE STREAM "B" ("k" INTEGER);
  CREATE OR REPLACE PUMP "PB" AS INSERT INTO "B" SELECT STREAM "t" AS ROWTIME, "k" FROM "SOURCE_SQL_STREAM_001" WHERE "kind" = 'b';
  CREATE OR REPLACE STREAM "O" ("a" INTEGER, "b" INTEGER);
  CREATE OR REPLACE PUMP "P" AS INSERT INTO "O"
    SELECT STREAM a."k", b."k" FROM "A" AS a LEFT JOIN "B" OVER (RANGE INTERVAL '1' MINUTE PRECEDING) AS b ON a."k" = b."k";
  CREATE OR REPLACE STREAM "U" ("k" INTEGER);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "U" SELECT STREAM "k" FROM "A";
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "U" SELECT STREAM "k" + 10 FROM "B";
expected:
  streams:
    O:
      order: exact
      rows:
        - {'@rowtime': '2026-05-16 07:00:10.000', a: 1, b: 1}
        - {'@rowtime': '2026-05-16 07:00:20.000', a: 2, b: 2}
    U:
      order: exact
      rows:
        - {'@rowtime': '2026-05-16 07:00:05.000', k: 11}
        - {'@rowtime': '2026-05-16 07:00:10.000', k: 1}
        - {'@rowtime': '2026-05-16 07:00:15.000', k: 12}
        - {'@rowtime': '2026-05-16 07:00:20.000', k: 2}
  errors: []
why: >
  The time of a stream is not known before its first row.
