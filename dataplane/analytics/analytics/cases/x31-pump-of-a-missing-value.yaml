id: x31-pump-of-a-missing-value
title: An error names the pump whose value is missing
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: cat, type: VARCHAR(5), path: $.cat}
    - {name: dog, type: VARCHAR(5), path: $.dog}
  records:
    - {at: '2026-05-16 08:00:01.000', data: '{"cat":"Mimi","dog":"Rex"}'}
    - {at: '2026-05-16 08:00:02.000', data: '{"dog":"Bello"}'}
    - {at: '2026-05-16 08:00:03.000', data: '{"cat":"Tiger"}'}
  clock: '2026-05-16 08:30:00.000'
sql: |
  CREATE OR REPLACE STREAM "PETS" ("name" VARCHAR(5) NOT NULL);
  CREATE OR REPLACE PUMP "CATS" AS INSERT INTO "PETS" SELECT STREAM "cat" FROM "SOURCE_SQL_STREAM_001";
  CREATE OR REPLACE PUMP "DOGS" AS INSERT INTO "PETS" SELECT STREAM "dog" FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    PETS:
      order: any
      rows:
        - {name: Mimi}
        - {name: Rex}
        - {name: Bello}
        - {name: Tiger}
  errors:
    - {pump: CATS, rowtime: '2026-05-16 08:00:02.000'}
    - {pump: DOGS, rowtime: '2026-05-16 08:00:03.000'}
