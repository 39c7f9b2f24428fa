id: v25-cast-of-an-iso-time
title: CAST does not read a time with a T
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: text, type: VARCHAR(30), path: $.text}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"text":"2024-09-12T08:00:00"}'}
    - {at: '2024-09-12 07:30:02.000', data: '{"text":"2024-09-12 08:00:00"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("t" TIMESTAMP);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           CAST("text" AS TIMESTAMP)
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {t: '2024-09-12 08:00:00.000'}
  errors:
    - {pump: P1, rowtime: '2024-09-12 07:30:01.000'}
why: >
  The only form is yyyy-MM-dd HH:mm:ss. The input schema and CHAR_TO_TIMESTAMP can read other forms.
