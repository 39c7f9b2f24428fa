id: x45-group-numbers-in-a-replacement
title: A replacement names only groups that exist
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: room, type: VARCHAR(20), path: $.room}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"room":"north 7"}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "ROOMS" ("no_groups" VARCHAR(20), "five_groups" VARCHAR(20));
  CREATE OR REPLACE PUMP "RENAME" AS INSERT INTO "ROOMS"
    SELECT STREAM REGEX_REPLACE("room", '[0-9]+', '<$05>', 1, 0),
           REGEX_REPLACE("room", '(.)(.)(.)(.)(.)', '<$05>', 1, 1)
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    ROOMS:
      order: exact
      rows:
        - {no_groups: north <75>, five_groups: <h> 7}
  errors: []
why: >
  Without a group 5, $05 is the whole match and the digit 5, as in Java.
