id: x28-event-time-and-silence
title: Event time stands still for a minute without rows, and then goes on
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: train, type: INTEGER, path: $.train}
    - {name: left, type: TIMESTAMP, path: $.left}
  records:
    - {at: '2026-05-16 08:00:05.000', data: '{"train":1,"left":"2026-05-16 07:00:01"}'}
    - {at: '2026-05-16 08:00:50.000', data: '{"train":2,"left":"2026-05-16 07:00:09"}'}
    - {at: '2026-05-16 08:03:00.000', data: '{"train":3,"left":"2026-05-16 07:00:20"}'}
    - {at: '2026-05-16 08:03:10.000', data: '{"train":4,"left":"2026-05-16 07:05:00"}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "TRAINS" ("trains" INTEGER);
  CREATE OR REPLACE PUMP "COUNT_TRAINS" AS INSERT INTO "TRAINS"
    SELECT STREAM COUNT(*) FROM (SELECT STREAM "left" AS ROWTIME, "train" FROM "SOURCE_SQL_STREAM_001") AS q
    GROUP BY STEP(q.ROWTIME BY INTERVAL '10' SECOND);
expected:
  streams:
    TRAINS:
      order: exact
      rows:
        - {'@rowtime': '2026-05-16 07:00:10.000', trains: 2}
        - {'@rowtime': '2026-05-16 07:05:10.000', trains: 1}
  errors:
    - {pump: COUNT_TRAINS}
why: >
  Train 2 comes after 45 seconds of silence and is still in time. Before train 3, there are 130 seconds
  without rows. After the first 60 of them, event time goes on to 07:01:19, so train 3 is too late.
