id: x29-sorted-events-and-silence
title: Silence ends the wait of ORDER BY ... WITHIN
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: letter, type: VARCHAR(1), path: $.letter}
    - {name: written, type: TIMESTAMP, path: $.written}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"letter":"a","written":"2026-05-16 07:10:20"}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"letter":"b","written":"2026-05-16 07:10:05"}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "LETTERS" ("letter" VARCHAR(1), "arrived" TIMESTAMP);
  CREATE OR REPLACE PUMP "SORT_LETTERS" AS INSERT INTO "LETTERS"
    SELECT STREAM s."written" AS ROWTIME, s."letter", s.ROWTIME FROM "SOURCE_SQL_STREAM_001" AS s
    ORDER BY s."written" WITHIN INTERVAL '30' SECOND;
expected:
  streams:
    LETTERS:
      order: exact
      rows:
        - {'@rowtime': '2026-05-16 07:10:05.000', letter: b, arrived: '2026-05-16 08:00:02.000'}
        - {'@rowtime': '2026-05-16 07:10:20.000', letter: a, arrived: '2026-05-16 08:00:01.000'}
  errors: []
why: >
  No later letter follows, but time goes on. ROWTIME of the source is still the time at which a letter
  arrived.
