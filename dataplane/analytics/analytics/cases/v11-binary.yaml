id: v11-binary
title: SUBSTRING and comparisons of bytes
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: frame, type: VARBINARY(8), path: $.frame}
    - {name: part, type: VARBINARY(8), path: $.part}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"frame":"X''0A0B0C0D''","part":"X''0B0C''"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("middle" VARCHAR(9), "whole" VARCHAR(9));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           CASE WHEN SUBSTRING("frame" FROM 2 FOR 2) = "part" THEN 'same' ELSE 'different' END,
           CASE WHEN "frame" = "part" THEN 'same' ELSE 'different' END
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {middle: same, whole: different}
  errors: []
why: >
  SUBSTRING of a binary value counts bytes.
