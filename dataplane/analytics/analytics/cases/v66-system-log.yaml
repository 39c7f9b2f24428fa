id: v66-system-log
title: A line of the system log has a time without a year, and a text
input:
  name_prefix: S
  format: JSON
  columns:
    - {name: line, type: VARCHAR(99), path: $.line}
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"line":"Mar  9 07:59:58 gate sshd[7]: closed"}'}
    - {at: '2025-03-09 08:00:02.000', data: '{"line":"Dec 31 23:00:00 gate cron: done"}'}
    - {at: '2025-03-09 08:00:03.000', data: '{"line":"no time"}'}
sql: |
  CREATE STREAM "OUT1" ("at" TIMESTAMP, "text" VARCHAR(99));
  CREATE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM t.r.COLUMN1, t.r.COLUMN2 FROM (SELECT STREAM SYS_LOG_PARSE("line") AS r FROM "S_001") AS t;
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {at: '2025-03-09 07:59:58.000', text: 'gate sshd[7]: closed'}
        - {at: '2024-12-31 23:00:00.000', text: 'gate cron: done'}
        - {at: null, text: null}
