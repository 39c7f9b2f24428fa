id: x42-backslash-before-q
title: An escaped backslash before Q begins no quoted part
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: folder, type: VARCHAR(20), path: $.folder}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"folder":"D:\\Quilts"}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "FOLDERS" ("folder" VARCHAR(20), "quoted" VARCHAR(20));
  CREATE OR REPLACE PUMP "RENAME" AS INSERT INTO "FOLDERS"
    SELECT STREAM REGEX_REPLACE("folder", 'D:\\Q[a-z]+', 'F:', 1, 0),
           REGEX_REPLACE("folder", '\QD:\Q\E[a-z]+', 'G:', 1, 0)
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    FOLDERS:
      order: exact
      rows:
        - {folder: 'F:', quoted: 'G:'}
  errors: []
why: >
  Only a single backslash before Q begins a quoted part. In the second pattern, the quoted part is D:\Q.
