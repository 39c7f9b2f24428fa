id: e17-several-documents
title: A record can hold several JSON documents
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: n, type: INTEGER, path: $.n}
  records:
    - {at: '2031-04-09 08:00:01.000', data: "{\"n\":1}{\"n\":2}\n{\"n\":3}\n"}
    - {at: '2031-04-09 08:00:02.000', data: '[{"n":4},{"n":5}]'}
    - {at: '2031-04-09 08:00:03.000', data: '{"n":6}{"n":"six"}{"n":7}'}
    - {at: '2031-04-09 08:00:04.000', data: 'n=8'}
    - {at: '2031-04-09 08:00:05.000', data: "{\n  \"n\" : 9\n}"}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "ALL_ROWS" ("n" INTEGER);
  CREATE OR REPLACE PUMP "COPY" AS INSERT INTO "ALL_ROWS" SELECT STREAM "n" FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    ALL_ROWS:
      order: any
      rows:
        - {'@rowtime': '2031-04-09 08:00:01.000', n: 1}
        - {'@rowtime': '2031-04-09 08:00:01.000', n: 2}
        - {'@rowtime': '2031-04-09 08:00:01.000', n: 3}
        - {'@rowtime': '2031-04-09 08:00:02.000', n: 4}
        - {'@rowtime': '2031-04-09 08:00:02.000', n: 5}
        - {'@rowtime': '2031-04-09 08:00:03.000', n: 6}
        - {'@rowtime': '2031-04-09 08:00:03.000', n: 7}
        - {'@rowtime': '2031-04-09 08:00:05.000', n: 9}
  errors:
    - {record: 3}
    - {record: 4}
why: >
  Documents follow one another, with or without blanks, or are the elements of an array. Only the row of a
  wrong document is lost.
