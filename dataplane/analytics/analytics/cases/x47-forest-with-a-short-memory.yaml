id: x47-forest-with-a-short-memory
title: The decay of a forest can be smaller than its sample
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: steps, type: INTEGER, path: $.steps}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"steps":67}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"steps":63}'}
    - {at: '2026-05-16 08:00:03.000', data: '{"steps":70}'}
    - {at: '2026-05-16 08:00:04.000', data: '{"steps":66}'}
    - {at: '2026-05-16 08:00:05.000', data: '{"steps":62}'}
    - {at: '2026-05-16 08:00:06.000', data: '{"steps":69}'}
    - {at: '2026-05-16 08:00:07.000', data: '{"steps":65}'}
    - {at: '2026-05-16 08:00:08.000', data: '{"steps":61}'}
    - {at: '2026-05-16 08:00:09.000', data: '{"steps":68}'}
    - {at: '2026-05-16 08:00:10.000', data: '{"steps":64}'}
    - {at: '2026-05-16 08:00:11.000', data: '{"steps":60}'}
    - {at: '2026-05-16 08:00:12.000', data: '{"steps":67}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "SCORES" ("steps" INTEGER, "score" DOUBLE);
  CREATE OR REPLACE PUMP "WALK" AS INSERT INTO "SCORES"
    SELECT STREAM "steps", ANOMALY_SCORE FROM TABLE(RANDOM_CUT_FOREST(CURSOR(SELECT STREAM "steps" FROM "SOURCE_SQL_STREAM_001"), 20, 10, 5));
expected:
  streams:
    SCORES:
      order: exact
      rows:
        - {steps: 67, score: 0.0}
        - {steps: 63, score: 0.0}
        - {steps: 70, score: 0.0}
        - {steps: 66, score: 0.0}
        - {steps: 62, score: 0.0}
        - {steps: 69, score: 0.0}
        - {steps: 65, score: 0.0}
        - {steps: 61, score: 0.0}
        - {steps: 68, score: 0.0}
        - {steps: 64, score: 0.0}
        - {steps: 60}
        - {steps: 67}
  errors: []
why: >
  The reference asks for a larger decay. Some programs do not follow it, so such a forest is accepted.
