id: v12-binary-varying
title: BINARY VARYING is another name of VARBINARY
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: frame, type: VARBINARY(8), path: $.frame}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"frame":"X''0A0B''"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "COPY" ("frame" BINARY VARYING(8));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "COPY" SELECT STREAM "frame" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE STREAM "OUT1" ("n" INTEGER);
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "OUT1" SELECT STREAM 1 FROM "COPY" WHERE "frame" IS NOT NULL;
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {'n': 1}
  errors: []
