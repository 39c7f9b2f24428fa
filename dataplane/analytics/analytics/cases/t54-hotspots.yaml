id: t54-hotspots
title: Three points within the radius are a hotspot, which grows with its neighbours
input:
  name_prefix: S
  format: JSON
  columns:
    - {name: x, type: DOUBLE, path: $.x}
    - {name: y, type: INTEGER, path: $.y}
  records:
    - {at: '2025-03-09 08:00:01.000', data: '{"x":0,"y":0}'}
    - {at: '2025-03-09 08:00:02.000', data: '{"x":9,"y":9}'}
    - {at: '2025-03-09 08:00:03.000', data: '{"x":2,"y":0}'}
    - {at: '2025-03-09 08:00:04.000', data: '{"x":2,"y":2}'}
    - {at: '2025-03-09 08:00:05.000', data: '{"x":4,"y":2}'}
sql: |
  CREATE STREAM "OUT1" ("found" VARCHAR(200));
  CREATE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM HOTSPOTS_RESULT FROM TABLE(HOTSPOTS(CURSOR(SELECT STREAM * FROM "S_001"), 100, 2.0, 3));
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {found: '{"hotspots":[]}'}
        - {found: '{"hotspots":[]}'}
        - {found: '{"hotspots":[]}'}
        - {found: '{"hotspots":[{"density":0.75,"minValues":[0.0,0.0],"maxValues":[2.0,2.0]}]}'}
        - {found: '{"hotspots":[{"density":0.5,"minValues":[0.0,0.0],"maxValues":[4.0,2.0]}]}'}
