id: e36-match-comes-once
title: A matched row of an outer join does not come again at the end of its window
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: job, type: VARCHAR(4), path: $.job}
    - {name: state, type: VARCHAR(8), path: $.state}
  records:
    - {at: '2031-04-09 08:00:10.000', data: '{"job":"j1","state":"queued"}'}
    - {at: '2031-04-09 08:00:20.000', data: '{"job":"j2","state":"queued"}'}
    - {at: '2031-04-09 08:00:40.000', data: '{"job":"j1","state":"done"}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "QUEUED" ("job" VARCHAR(4));
  CREATE OR REPLACE STREAM "DONE" ("job" VARCHAR(4));
  CREATE OR REPLACE PUMP "Q" AS INSERT INTO "QUEUED" SELECT STREAM "job" FROM "SOURCE_SQL_STREAM_001" WHERE "state" = 'queued';
  CREATE OR REPLACE PUMP "D" AS INSERT INTO "DONE" SELECT STREAM "job" FROM "SOURCE_SQL_STREAM_001" WHERE "state" = 'done';
  CREATE OR REPLACE STREAM "JOBS" ("job" VARCHAR(4), "done" VARCHAR(4));
  CREATE OR REPLACE PUMP "J" AS INSERT INTO "JOBS"
    SELECT STREAM q."job", d."job" FROM "QUEUED" OVER (RANGE INTERVAL '1' MINUTE PRECEDING) AS q
    LEFT JOIN "DONE" OVER (RANGE INTERVAL '1' MINUTE PRECEDING) AS d ON q."job" = d."job";
expected:
  streams:
    JOBS:
      order: exact
      rows:
        - {'@rowtime': '2031-04-09 08:00:40.000', job: j1, done: j1}
        - {'@rowtime': '2031-04-09 08:01:20.000', job: j2, done: null}
  errors: []
