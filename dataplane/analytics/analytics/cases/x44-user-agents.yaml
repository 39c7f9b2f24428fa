id: x44-user-agents
title: A user agent can have blanks
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: kind, type: VARCHAR(5), path: $.kind}
    - {name: line, type: VARCHAR(200), path: $.line}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"kind":"short","line":"Teapot/2.1 (Linux; kitchen)"}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"kind":"long","line":"10.4.0.7 - eva [16/May/2026:08:00:02 +0000] \"GET /soup HTTP/1.1\" 200 77 \"/menu\" \"Kettle/3 (steam; 2 litres)\""}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "AGENTS" ("page" VARCHAR(20), "agent" VARCHAR(40));
  CREATE OR REPLACE PUMP "SHORT" AS INSERT INTO "AGENTS" ("agent")
    SELECT STREAM q.r.COLUMN1 FROM (SELECT STREAM W3C_LOG_PARSE("line", 'AGENT') AS r FROM "SOURCE_SQL_STREAM_001" WHERE "kind" = 'short') AS q;
  CREATE OR REPLACE PUMP "LONG" AS INSERT INTO "AGENTS"
    SELECT STREAM q.r.COLUMN8, q.r.COLUMN9
    FROM (SELECT STREAM W3C_LOG_PARSE("line", 'NCSA EXTENDED') AS r FROM "SOURCE_SQL_STREAM_001" WHERE "kind" = 'long') AS q;
expected:
  streams:
    AGENTS:
      order: exact
      rows:
        - {page: null, agent: Teapot/2.1 (Linux; kitchen)}
        - {page: /menu, agent: Kettle/3 (steam; 2 litres)}
  errors: []
