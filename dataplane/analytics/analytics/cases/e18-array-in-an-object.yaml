id: e18-array-in-an-object
title: An array inside an object becomes rows, and another array stays a text
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: bus, type: INTEGER, path: $.bus}
    - {name: crew, type: VARCHAR(20), path: '$.crew[0:]'}
    - {name: town, type: VARCHAR(8), path: '$.trip.stops[0:].place.town'}
    - {name: minute, type: INTEGER, path: '$.trip.stops[0:].minute'}
  records:
    - {at: '2031-04-09 08:00:01.000', data: '{"bus":9,"crew":["Io","Uma"],"trip":{"stops":[{"place":{"town":"Faro"},"minute":0},{"minute":25},{"place":{"town":"Beja"},"minute":70}]}}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "STOPS" ("bus" INTEGER, "crew" VARCHAR(20), "town" VARCHAR(8), "minute" INTEGER);
  CREATE OR REPLACE PUMP "COPY" AS INSERT INTO "STOPS" SELECT STREAM * FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    STOPS:
      order: any
      rows:
        - {bus: 9, crew: '["Io","Uma"]', town: Faro, minute: 0}
        - {bus: 9, crew: '["Io","Uma"]', town: null, minute: 25}
        - {bus: 9, crew: '["Io","Uma"]', town: Beja, minute: 70}
  errors: []
