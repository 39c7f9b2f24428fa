id: v24-casts-without-a-result
title: CAST makes an error row if it has no result
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: kind, type: VARCHAR(9), path: $.kind}
    - {name: text, type: VARCHAR(30), path: $.text}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"kind":"moment","text":"2024-09-12 08:00:00"}'}
    - {at: '2024-09-12 07:30:02.000', data: '{"kind":"moment","text":"2024-09-12"}'}
    - {at: '2024-09-12 07:30:03.000', data: '{"kind":"moment","text":"2024-09-12 08:00"}'}
    - {at: '2024-09-12 07:30:04.000', data: '{"kind":"moment","text":"2024-09-12 08:00:00.5"}'}
    - {at: '2024-09-12 07:30:05.000', data: '{"kind":"short","text":"abc"}'}
    - {at: '2024-09-12 07:30:06.000', data: '{"kind":"short","text":"abcd"}'}
    - {at: '2024-09-12 07:30:07.000', data: '{"kind":"number","text":"12"}'}
    - {at: '2024-09-12 07:30:08.000', data: '{"kind":"number","text":"twelve"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "MOMENTS" ("t" TIMESTAMP);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "MOMENTS" SELECT STREAM CAST("text" AS TIMESTAMP) FROM "SOURCE_SQL_STREAM_001" WHERE "kind" = 'moment';
  CREATE OR REPLACE STREAM "SHORT" ("s" VARCHAR(3));
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "SHORT" SELECT STREAM CAST("text" AS VARCHAR(3)) FROM "SOURCE_SQL_STREAM_001" WHERE "kind" = 'short';
  CREATE OR REPLACE STREAM "NUMBERS" ("n" INTEGER);
  CREATE OR REPLACE PUMP "P3" AS INSERT INTO "NUMBERS" SELECT STREAM CAST("text" AS INTEGER) FROM "SOURCE_SQL_STREAM_001" WHERE "kind" = 'number';
expected:
  streams:
    MOMENTS:
      order: exact
      rows:
        - {t: '2024-09-12 08:00:00.000'}
    SHORT:
      order: exact
      rows:
        - {s: abc}
    NUMBERS:
      order: exact
      rows:
        - {'n': 12}
  errors:
    - {pump: P1, rowtime: '2024-09-12 07:30:02.000'}
    - {pump: P1, rowtime: '2024-09-12 07:30:03.000'}
    - {pump: P1, rowtime: '2024-09-12 07:30:04.000'}
    - {pump: P2, rowtime: '2024-09-12 07:30:06.000'}
    - {pump: P3, rowtime: '2024-09-12 07:30:08.000'}
why: >
  A timestamp needs all six parts and no fraction. CAST does not cut texts, unlike a pump that writes to a
  shorter column.
