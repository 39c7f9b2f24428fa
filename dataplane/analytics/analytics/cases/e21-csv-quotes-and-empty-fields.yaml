id: e21-csv-quotes-and-empty-fields
title: CSV fields can have quotes, and an empty number or time is NULL
input:
  name_prefix: SOURCE_SQL_STREAM
  format: CSV
  column_delimiter: ","
  row_delimiter: "\r\n"
  columns:
    - {name: name, type: VARCHAR(20)}
    - {name: street, type: VARCHAR(20)}
    - {name: age, type: INTEGER}
    - {name: seen, type: TIMESTAMP}
  records:
    - {at: '2031-04-09 08:00:01.000', data: "\"Vega, Ana\", \"5 \"\"Old\"\" Road\",41,2031-04-08 07:30:00\r\n"}
    - {at: '2031-04-09 08:00:02.000', data: "Ito,Quay,,\r\nRao,Mill,7,\r\n"}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "PEOPLE" ("name" VARCHAR(20), "street" VARCHAR(20), "age" INTEGER, "seen" TIMESTAMP);
  CREATE OR REPLACE PUMP "COPY" AS INSERT INTO "PEOPLE" SELECT STREAM * FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    PEOPLE:
      order: any
      rows:
        - {name: 'Vega, Ana', street: '5 "Old" Road', age: 41, seen: '2031-04-08 07:30:00.000'}
        - {name: Ito, street: Quay, age: null, seen: null}
        - {name: Rao, street: Mill, age: 7, seen: null}
  errors: []
