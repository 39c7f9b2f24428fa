id: e19-arrays-without-values
title: An array without values gives one row of NULLs
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: part, type: VARCHAR(8), path: '$.parts[0:].name'}
    - {name: grams, type: INTEGER, path: '$.parts[0:].grams'}
  records:
    - {at: '2031-04-09 08:00:01.000', data: '{"parts":[]}'}
    - {at: '2031-04-09 08:00:02.000', data: '{"parts":[{"colour":"red"},{"colour":"blue"}]}'}
    - {at: '2031-04-09 08:00:03.000', data: '{"parts":[{"name":"bolt"},{"colour":"blue"}]}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "PARTS" ("part" VARCHAR(8), "grams" INTEGER);
  CREATE OR REPLACE PUMP "COPY" AS INSERT INTO "PARTS" SELECT STREAM "part", "grams" FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    PARTS:
      order: any
      rows:
        - {'@rowtime': '2031-04-09 08:00:01.000', part: null, grams: null}
        - {'@rowtime': '2031-04-09 08:00:02.000', part: null, grams: null}
        - {'@rowtime': '2031-04-09 08:00:03.000', part: bolt, grams: null}
        - {'@rowtime': '2031-04-09 08:00:03.000', part: null, grams: null}
  errors: []
why: >
  The second record has two elements, but neither has a member that the schema reads. In the third one, the first
  element has a value, so each element becomes a row.
