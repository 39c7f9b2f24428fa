id: e02-last-definition-holds
title: The last definition of a stream, a function and a pump replaces the earlier ones
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: lane, type: VARCHAR(4), path: $.lane}
    - {name: cars, type: INTEGER, path: $.cars}
  records:
    - {at: '2031-04-09 08:00:01.000', data: '{"lane":"L1","cars":3}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "TRAFFIC" ("old" INTEGER);
  CREATE OR REPLACE STREAM "TRAFFIC" ("lane" VARCHAR(4), "axles" INTEGER);
  CREATE OR REPLACE STREAM "UNUSED" ("lane" VARCHAR(4));
  CREATE OR REPLACE FUNCTION axles(cars INTEGER) RETURNS INTEGER CONTAINS SQL RETURN cars * 4;
  CREATE OR REPLACE FUNCTION axles(cars INTEGER) RETURNS INTEGER CONTAINS SQL RETURN cars * 2;
  CREATE OR REPLACE PUMP "COPY" AS INSERT INTO "UNUSED" SELECT STREAM "lane" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE PUMP "COPY" AS INSERT INTO "TRAFFIC" SELECT STREAM "lane", axles("cars") FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    TRAFFIC:
      order: exact
      rows:
        - {lane: L1, axles: 6}
    UNUSED:
      order: exact
      rows: []
  errors: []
why: >
  Both pumps are called COPY, so only the second one runs.
