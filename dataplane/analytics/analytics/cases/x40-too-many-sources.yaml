id: x40-too-many-sources
title: FROM can have at most 32 sources
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: id, type: INTEGER, path: $.id}
    - {name: mood, type: INTEGER, path: $.mood}
sql: |
  CREATE OR REPLACE STREAM "MOODS" ("result" INTEGER);
  CREATE OR REPLACE STREAM "PAIRS" ("result" INTEGER);
  CREATE OR REPLACE PUMP "ASK" AS INSERT INTO "PAIRS"
    SELECT STREAM m1."result"
    FROM "MOODS" AS m1, "MOODS" AS m2, "MOODS" AS m3, "MOODS" AS m4, "MOODS" AS m5, "MOODS" AS m6, "MOODS" AS m7, "MOODS"
         AS m8, "MOODS" AS m9, "MOODS" AS m10, "MOODS" AS m11, "MOODS" AS m12, "MOODS" AS m13, "MOODS" AS m14,
         "MOODS" AS m15, "MOODS" AS m16, "MOODS" AS m17, "MOODS" AS m18, "MOODS" AS m19, "MOODS" AS m20, "MOODS"
         AS m21, "MOODS" AS m22, "MOODS" AS m23, "MOODS" AS m24, "MOODS" AS m25, "MOODS" AS m26, "MOODS" AS m27,
         "MOODS" AS m28, "MOODS" AS m29, "MOODS" AS m30, "MOODS" AS m31, "MOODS" AS m32, "MOODS" AS m33;
expected:
  refused: FROM has 33 sources, and at most 32 are allowed
