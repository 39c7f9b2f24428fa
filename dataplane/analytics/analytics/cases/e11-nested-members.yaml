id: e11-nested-members
title: Paths to nested members are case-sensitive, and a missing member is NULL
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: town, type: VARCHAR(8), path: $.home.town}
    - {name: capital_path, type: VARCHAR(8), path: $.Home.town}
    - {name: door, type: INTEGER, path: $.home.street.door}
    - {name: street, type: VARCHAR(40), path: $.home.street}
  records:
    - {at: '2031-04-09 08:00:01.000', data: '{"home":{"town":"Bergen","street":{"door":4,"side":"left"}}}'}
    - {at: '2031-04-09 08:00:02.000', data: '{"home":{"town":"Turku","street":null}}'}
    - {at: '2031-04-09 08:00:03.000', data: '{"Home":{"town":"Vaasa"}}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "HOMES" ("town" VARCHAR(8), "capital_path" VARCHAR(8), "door" INTEGER, "street" VARCHAR(40));
  CREATE OR REPLACE PUMP "MOVE" AS INSERT INTO "HOMES" SELECT STREAM * FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    HOMES:
      order: exact
      rows:
        - {town: Bergen, capital_path: null, door: 4, street: '{"door":4,"side":"left"}'}
        - {town: Turku, capital_path: null, door: null, street: null}
        - {town: null, capital_path: Vaasa, door: null, street: null}
  errors: []
