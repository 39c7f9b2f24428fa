id: t33-lookup-by-range
title: A reference table can be searched with any condition
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: pupil, type: VARCHAR(3), path: $.pupil}
    - {name: points, type: INTEGER, path: $.points}
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"pupil":"ann","points":91}'}
    - {at: '2025-03-09 08:00:02.000', data: '{"pupil":"bob","points":60}'}
    - {at: '2025-03-09 08:00:03.000', data: '{"pupil":"cem","points":12}'}
    - {at: '2025-03-09 08:00:04.000', data: '{"pupil":"dee","points":95}'}
  clock: '2025-03-09 08:30:00.000'
reference_table:
  name: grades
  format: CSV
  column_delimiter: ","
  row_delimiter: "\n"
  columns:
    - {name: mark, type: VARCHAR(4)}
    - {name: low, type: INTEGER}
    - {name: high, type: INTEGER}
  data: |
    fair,50,79
    good,80,100
    top,90,100
sql: |
  CREATE OR REPLACE STREAM "MARKS" ("pupil" VARCHAR(3), "mark" VARCHAR(4));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "MARKS"
    SELECT STREAM s."pupil", g."mark" FROM "SOURCE_SQL_STREAM_001" AS s JOIN "grades" AS g ON s."points" BETWEEN g."low" AND g."high";
  CREATE OR REPLACE STREAM "WITH_COMMA" ("pupil" VARCHAR(3), "mark" VARCHAR(4));
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "WITH_COMMA"
    SELECT STREAM "pupil", "mark" FROM "SOURCE_SQL_STREAM_001", "grades" WHERE "points" >= "low" AND "points" <= "high";
  CREATE OR REPLACE STREAM "PER_MARK" ("mark" VARCHAR(4), "n" INTEGER);
  CREATE OR REPLACE PUMP "P3" AS INSERT INTO "PER_MARK"
    SELECT STREAM g."mark", COUNT(*)
    FROM "SOURCE_SQL_STREAM_001" AS s LEFT JOIN "grades" AS g ON s."points" >= g."low" AND s."points" <= g."high"
    GROUP BY g."mark", STEP(s.ROWTIME BY INTERVAL '1' MINUTE);
expected:
  streams:
    MARKS:
      order: any
      rows:
        - {'@rowtime': '2025-03-09 08:00:01.000', pupil: ann, mark: good}
        - {'@rowtime': '2025-03-09 08:00:01.000', pupil: ann, mark: top}
        - {'@rowtime': '2025-03-09 08:00:02.000', pupil: bob, mark: fair}
        - {'@rowtime': '2025-03-09 08:00:04.000', pupil: dee, mark: good}
        - {'@rowtime': '2025-03-09 08:00:04.000', pupil: dee, mark: top}
    WITH_COMMA:
      order: any
      rows:
        - {'@rowtime': '2025-03-09 08:00:01.000', pupil: ann, mark: good}
        - {'@rowtime': '2025-03-09 08:00:01.000', pupil: ann, mark: top}
        - {'@rowtime': '2025-03-09 08:00:02.000', pupil: bob, mark: fair}
        - {'@rowtime': '2025-03-09 08:00:04.000', pupil: dee, mark: good}
        - {'@rowtime': '2025-03-09 08:00:04.000', pupil: dee, mark: top}
    PER_MARK:
      order: any
      rows:
        - {'@rowtime': '2025-03-09 08:01:00.000', mark: good, 'n': 2}
        - {'@rowtime': '2025-03-09 08:01:00.000', mark: top, 'n': 2}
        - {'@rowtime': '2025-03-09 08:01:00.000', mark: fair, 'n': 1}
        - {'@rowtime': '2025-03-09 08:01:00.000', mark: null, 'n': 1}
  errors: []
why: >
  A row with several matches comes out several times, with its own time. The row without a match stays only in
  the LEFT JOIN.
