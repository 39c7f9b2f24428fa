id: x16-join-of-three-windows
title: With three windows, the rows can come in any order
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: parcel, type: INTEGER, path: $.parcel}
    - {name: step, type: VARCHAR(6), path: $.step}
  records:
    - {at: '2026-05-16 08:01:05.000', data: '{"parcel":1,"step":"packed"}'}
    - {at: '2026-05-16 08:01:15.000', data: '{"parcel":1,"step":"paid"}'}
    - {at: '2026-05-16 08:01:25.000', data: '{"parcel":1,"step":"called"}'}
    - {at: '2026-05-16 08:02:05.000', data: '{"parcel":2,"step":"packed"}'}
    - {at: '2026-05-16 08:02:15.000', data: '{"parcel":2,"step":"called"}'}
    - {at: '2026-05-16 08:02:25.000', data: '{"parcel":2,"step":"paid"}'}
    - {at: '2026-05-16 08:03:05.000', data: '{"parcel":3,"step":"paid"}'}
    - {at: '2026-05-16 08:03:15.000', data: '{"parcel":3,"step":"packed"}'}
    - {at: '2026-05-16 08:03:25.000', data: '{"parcel":3,"step":"called"}'}
    - {at: '2026-05-16 08:04:05.000', data: '{"parcel":4,"step":"paid"}'}
    - {at: '2026-05-16 08:04:15.000', data: '{"parcel":4,"step":"called"}'}
    - {at: '2026-05-16 08:04:25.000', data: '{"parcel":4,"step":"packed"}'}
    - {at: '2026-05-16 08:05:05.000', data: '{"parcel":5,"step":"called"}'}
    - {at: '2026-05-16 08:05:15.000', data: '{"parcel":5,"step":"packed"}'}
    - {at: '2026-05-16 08:05:25.000', data: '{"parcel":5,"step":"paid"}'}
    - {at: '2026-05-16 08:06:05.000', data: '{"parcel":6,"step":"called"}'}
    - {at: '2026-05-16 08:06:15.000', data: '{"parcel":6,"step":"paid"}'}
    - {at: '2026-05-16 08:06:25.000', data: '{"parcel":6,"step":"packed"}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "PACKED" ("parcel" INTEGER);
  CREATE OR REPLACE PUMP "A" AS INSERT INTO "PACKED" SELECT STREAM "parcel" FROM "SOURCE_SQL_STREAM_001" WHERE "step" = 'packed';
  CREATE OR REPLACE STREAM "PAID" ("parcel" INTEGER);
  CREATE OR REPLACE PUMP "B" AS INSERT INTO "PAID" SELECT STREAM "parcel" FROM "SOURCE_SQL_STREAM_001" WHERE "step" = 'paid';
  CREATE OR REPLACE STREAM "CALLED" ("parcel" INTEGER);
  CREATE OR REPLACE PUMP "C" AS INSERT INTO "CALLED" SELECT STREAM "parcel" FROM "SOURCE_SQL_STREAM_001" WHERE "step" = 'called';
  CREATE OR REPLACE STREAM "READY" ("parcel" INTEGER);
  CREATE OR REPLACE PUMP "HAND_OUT" AS INSERT INTO "READY"
    SELECT STREAM a."parcel"
    FROM "PACKED" OVER w AS a JOIN "PAID" OVER w AS b ON a."parcel" = b."parcel" JOIN "CALLED" OVER w AS c ON b."parcel" = c."parcel"
    WINDOW w AS (RANGE INTERVAL '1' MINUTE PRECEDING);
expected:
  streams:
    READY:
      order: exact
      rows:
        - {'@rowtime': '2026-05-16 08:01:25.000', parcel: 1}
        - {'@rowtime': '2026-05-16 08:02:25.000', parcel: 2}
        - {'@rowtime': '2026-05-16 08:03:25.000', parcel: 3}
        - {'@rowtime': '2026-05-16 08:04:25.000', parcel: 4}
        - {'@rowtime': '2026-05-16 08:05:25.000', parcel: 5}
        - {'@rowtime': '2026-05-16 08:06:25.000', parcel: 6}
  errors: []
why: >
  A parcel is ready at the third step, whichever that is.
