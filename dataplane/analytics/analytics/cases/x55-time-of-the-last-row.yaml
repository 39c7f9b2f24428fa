id: x55-time-of-the-last-row
title: Groups can have the time of one of their rows
input:
  name_prefix: HITS
  format: JSON
  columns:
    - {name: page, type: VARCHAR(8), path: $.page}
  records:
    - {at: '2026-06-02 10:00:10.000', data: '{"page":"b"}'}
    - {at: '2026-06-02 10:00:40.000', data: '{"page":"a"}'}
    - {at: '2026-06-02 11:30:00.000', data: '{"page":"a"}'}
    - {at: '2026-06-02 12:00:01.000', data: '{"page":"b"}'}
  clock: '2026-06-02 14:00:00.000'
sql: |
  CREATE STREAM "LATEST" ("page" VARCHAR(8), "n" INTEGER);
  CREATE PUMP "P1" AS INSERT INTO "LATEST"
    SELECT STREAM MAX(h.ROWTIME) AS ROWTIME, "page", COUNT(*) FROM "HITS_001" AS h
    GROUP BY "page", FLOOR(h.ROWTIME TO MINUTE);
  CREATE STREAM "HOURS" ("n" INTEGER);
  CREATE PUMP "P2" AS INSERT INTO "HOURS"
    SELECT STREAM MIN(h.ROWTIME) AS ROWTIME, COUNT(*) FROM "HITS_001" AS h GROUP BY FLOOR(h.ROWTIME TO HOUR);
expected:
  streams:
    LATEST:
      order: exact
      rows:
        - {'@rowtime': '2026-06-02 10:00:10.000', page: b, n: 1}
        - {'@rowtime': '2026-06-02 10:00:40.000', page: a, n: 1}
        - {'@rowtime': '2026-06-02 11:30:00.000', page: a, n: 1}
        - {'@rowtime': '2026-06-02 12:00:01.000', page: b, n: 1}
    HOURS:
      order: exact
      rows:
        - {'@rowtime': '2026-06-02 10:00:10.000', n: 2}
        - {'@rowtime': '2026-06-02 11:30:00.000', n: 1}
        - {'@rowtime': '2026-06-02 12:00:01.000', n: 1}
  errors: []
why: >
  The groups of a window come in the order of their new times, so none of them is too late.
