id: v03-names
title: Quoted names, and words that are not reserved
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: 'height "real"', type: INTEGER, path: $.height}
    - {name: 'größe', type: INTEGER, path: $.size}
    - {name: FIRST, type: INTEGER, path: $.first}
    - {name: LAST, type: INTEGER, path: $.last}
    - {name: STEP, type: INTEGER, path: $.step}
    - {name: PUMP, type: INTEGER, path: $.pump}
    - {name: MONOTONIC, type: INTEGER, path: $.monotonic}
    - {name: STAGGER, type: INTEGER, path: $.stagger}
    - {name: WINDOWED, type: INTEGER, path: $.windowed}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"height":1,"size":2,"first":3,"last":4,"step":5,"pump":6,"monotonic":7,"stagger":8,"windowed":9}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "Mixed Case, and a comma" ("a ""quote""" INTEGER, "größe" INTEGER, "nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn" INTEGER, last INTEGER, step INTEGER, pump INTEGER, monotonic INTEGER, stagger INTEGER, windowed INTEGER);
  CREATE OR REPLACE PUMP "my pump" AS INSERT INTO "Mixed Case, and a comma"
    SELECT STREAM "height ""real""", "größe", first, last, step, pump, monotonic, stagger, windowed FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    'Mixed Case, and a comma':
      order: exact
      rows:
        - {'a "quote"': 1, 'größe': 2, nnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnnn: 3, LAST: 4, STEP: 5, PUMP: 6, MONOTONIC: 7, STAGGER: 8, WINDOWED: 9}
  errors: []
why: >
  Two double quotes within a quoted name are one. A name can have 128 characters.
