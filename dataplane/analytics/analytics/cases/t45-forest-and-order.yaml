id: t45-forest-and-order
title: The outlier of a second comes first
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: id, type: VARCHAR(3), path: $.id}
    - {name: temp, type: DOUBLE, path: $.temp}
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"id":"s1","temp":19.8}'}
    - {at: '2025-03-09 08:00:02.000', data: '{"id":"s2","temp":20.2}'}
    - {at: '2025-03-09 08:00:03.000', data: '{"id":"s3","temp":20.4}'}
    - {at: '2025-03-09 08:00:04.000', data: '{"id":"s4","temp":20.3}'}
    - {at: '2025-03-09 08:00:05.000', data: '{"id":"s5","temp":20.0}'}
    - {at: '2025-03-09 08:00:06.000', data: '{"id":"s6","temp":19.9}'}
    - {at: '2025-03-09 08:00:07.000', data: '{"id":"s7","temp":20.7}'}
    - {at: '2025-03-09 08:00:08.000', data: '{"id":"s8","temp":20.5}'}
    - {at: '2025-03-09 08:00:09.000', data: '{"id":"s9","temp":20.6}'}
    - {at: '2025-03-09 08:00:10.000', data: '{"id":"s10","temp":20.1}'}
    - {at: '2025-03-09 08:00:11.000', data: '{"id":"s11","temp":19.8}'}
    - {at: '2025-03-09 08:00:12.000', data: '{"id":"s12","temp":20.2}'}
    - {at: '2025-03-09 08:00:13.000', data: '{"id":"s13","temp":20.4}'}
    - {at: '2025-03-09 08:00:14.000', data: '{"id":"s14","temp":20.3}'}
    - {at: '2025-03-09 08:00:15.000', data: '{"id":"s15","temp":20.0}'}
    - {at: '2025-03-09 08:00:16.000', data: '{"id":"s16","temp":19.9}'}
    - {at: '2025-03-09 08:00:17.000', data: '{"id":"s17","temp":20.7}'}
    - {at: '2025-03-09 08:00:18.000', data: '{"id":"s18","temp":20.5}'}
    - {at: '2025-03-09 08:00:19.000', data: '{"id":"s19","temp":20.6}'}
    - {at: '2025-03-09 08:00:20.000', data: '{"id":"s20","temp":20.1}'}
    - {at: '2025-03-09 08:00:21.000', data: '{"id":"s21","temp":19.8}'}
    - {at: '2025-03-09 08:00:22.000', data: '{"id":"s22","temp":20.2}'}
    - {at: '2025-03-09 08:00:23.000', data: '{"id":"s23","temp":20.4}'}
    - {at: '2025-03-09 08:00:24.000', data: '{"id":"s24","temp":20.3}'}
    - {at: '2025-03-09 08:00:30.100', data: '{"id":"s25","temp":20.3}'}
    - {at: '2025-03-09 08:00:30.500', data: '{"id":"s26","temp":950.0}'}
  clock: '2025-03-09 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "SCORES" ("id" VARCHAR(3), "temp" DOUBLE, "ANOMALY_SCORE" DOUBLE);
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "SCORES"
    SELECT STREAM "id", "temp", ANOMALY_SCORE
    FROM TABLE(RANDOM_CUT_FOREST(CURSOR(SELECT STREAM * FROM "SOURCE_SQL_STREAM_001"), 50, 16, 1000));
  CREATE OR REPLACE STREAM "SORTED" ("id" VARCHAR(3));
  CREATE OR REPLACE PUMP "P2" AS INSERT INTO "SORTED"
    SELECT STREAM "id" FROM "SCORES" ORDER BY FLOOR("SCORES".ROWTIME TO SECOND), ANOMALY_SCORE DESC;
  CREATE OR REPLACE STREAM "ALERTS" ("id" VARCHAR(3));
  CREATE OR REPLACE PUMP "P3" AS INSERT INTO "ALERTS" SELECT STREAM "id" FROM "SCORES" WHERE ANOMALY_SCORE > 0 AND "temp" > 100;
  CREATE OR REPLACE STREAM "NEGATIVE" ("id" VARCHAR(3));
  CREATE OR REPLACE PUMP "P4" AS INSERT INTO "NEGATIVE" SELECT STREAM "id" FROM "SCORES" WHERE ANOMALY_SCORE < 0;
expected:
  streams:
    SCORES:
      order: exact
      rows:
        - {'@rowtime': '2025-03-09 08:00:01.000', id: s1, ANOMALY_SCORE: 0.0}
        - {'@rowtime': '2025-03-09 08:00:02.000', id: s2, ANOMALY_SCORE: 0.0}
        - {'@rowtime': '2025-03-09 08:00:03.000', id: s3, ANOMALY_SCORE: 0.0}
        - {'@rowtime': '2025-03-09 08:00:04.000', id: s4, ANOMALY_SCORE: 0.0}
        - {'@rowtime': '2025-03-09 08:00:05.000', id: s5, ANOMALY_SCORE: 0.0}
        - {'@rowtime': '2025-03-09 08:00:06.000', id: s6, ANOMALY_SCORE: 0.0}
        - {'@rowtime': '2025-03-09 08:00:07.000', id: s7, ANOMALY_SCORE: 0.0}
        - {'@rowtime': '2025-03-09 08:00:08.000', id: s8, ANOMALY_SCORE: 0.0}
        - {'@rowtime': '2025-03-09 08:00:09.000', id: s9, ANOMALY_SCORE: 0.0}
        - {'@rowtime': '2025-03-09 08:00:10.000', id: s10, ANOMALY_SCORE: 0.0}
        - {'@rowtime': '2025-03-09 08:00:11.000', id: s11, ANOMALY_SCORE: 0.0}
        - {'@rowtime': '2025-03-09 08:00:12.000', id: s12, ANOMALY_SCORE: 0.0}
        - {'@rowtime': '2025-03-09 08:00:13.000', id: s13, ANOMALY_SCORE: 0.0}
        - {'@rowtime': '2025-03-09 08:00:14.000', id: s14, ANOMALY_SCORE: 0.0}
        - {'@rowtime': '2025-03-09 08:00:15.000', id: s15, ANOMALY_SCORE: 0.0}
        - {'@rowtime': '2025-03-09 08:00:16.000', id: s16, ANOMALY_SCORE: 0.0}
        - {'@rowtime': '2025-03-09 08:00:17.000', id: s17}
        - {'@rowtime': '2025-03-09 08:00:18.000', id: s18}
        - {'@rowtime': '2025-03-09 08:00:19.000', id: s19}
        - {'@rowtime': '2025-03-09 08:00:20.000', id: s20}
        - {'@rowtime': '2025-03-09 08:00:21.000', id: s21}
        - {'@rowtime': '2025-03-09 08:00:22.000', id: s22}
        - {'@rowtime': '2025-03-09 08:00:23.000', id: s23}
        - {'@rowtime': '2025-03-09 08:00:24.000', id: s24}
        - {'@rowtime': '2025-03-09 08:00:30.100', id: s25}
        - {'@rowtime': '2025-03-09 08:00:30.500', id: s26}
    SORTED:
      order: exact
      rows:
        - {id: s1}
        - {id: s2}
        - {id: s3}
        - {id: s4}
        - {id: s5}
        - {id: s6}
        - {id: s7}
        - {id: s8}
        - {id: s9}
        - {id: s10}
        - {id: s11}
        - {id: s12}
        - {id: s13}
        - {id: s14}
        - {id: s15}
        - {id: s16}
        - {id: s17}
        - {id: s18}
        - {id: s19}
        - {id: s20}
        - {id: s21}
        - {id: s22}
        - {id: s23}
        - {id: s24}
        - {id: s26}
        - {id: s25}
    ALERTS:
      order: exact
      rows:
        - {id: s26}
    NEGATIVE:
      order: exact
      rows: []
  errors: []
why: >
  The first 16 rows, the size of the sample, have the score 0. After them, 950 degrees score higher than 20.3
  in the same second.
