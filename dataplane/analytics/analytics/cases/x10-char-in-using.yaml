id: x10-char-in-using
title: USING can compare CHAR with VARCHAR
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: code, type: VARCHAR(4), path: $.code}
    - {name: room, type: INTEGER, path: $.room}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"code":"ab","room":12}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"code":"abcd","room":14}'}
    - {at: '2026-05-16 08:00:03.000', data: '{"room":15}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "KEYS" ("code" CHAR(4));
  CREATE OR REPLACE PUMP "K" AS INSERT INTO "KEYS" SELECT STREAM "code" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "ROOMS" ("code" VARCHAR(4), "room" INTEGER);
  CREATE OR REPLACE PUMP "R" AS INSERT INTO "ROOMS" SELECT STREAM "code", "room" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "DOORS" ("room" INTEGER);
  CREATE OR REPLACE PUMP "OPEN" AS INSERT INTO "DOORS" SELECT STREAM "room" FROM "KEYS" JOIN "ROOMS" USING ("code");
expected:
  streams:
    DOORS:
      order: exact
      rows:
        - {room: 12}
        - {room: 14}
  errors: []
why: >
  The key ab has two blanks at the end, which do not count. A key that is NULL opens no door.
