id: v43-text-functions
title: Functions of texts
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: s, type: VARCHAR(20), path: $.s}
    - {name: none, type: VARCHAR(5), path: $.none}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"s":"river bank 42"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("rest" VARCHAR(20), "part" VARCHAR(20), "until_end" VARCHAR(20), "from_zero" VARCHAR(20), "no_length" VARCHAR(20), "behind" VARCHAR(20), "commas" VARCHAR(20), "commas_behind" VARCHAR(20), "match" VARCHAR(20), "no_match" VARCHAR(20), "position" INTEGER, "position_of_nothing" INTEGER, "overlay" VARCHAR(20), "overlay_part" VARCHAR(20), "overlay_behind" VARCHAR(20), "trim" VARCHAR(20), "trim_zeros" VARCHAR(20), "trim_end" VARCHAR(20), "trim_both" VARCHAR(20), "initcap" VARCHAR(30), "lower" VARCHAR(20), "length" INTEGER, "joined" VARCHAR(30), "coalesce" VARCHAR(30), "not_same" VARCHAR(30));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           SUBSTRING("s" FROM 7),
           SUBSTRING("s" FROM 7 FOR 4),
           SUBSTRING("s" FROM 12 FOR 9),
           SUBSTRING("s" FROM 0 FOR 3),
           SUBSTRING("s" FROM 3 FOR 0),
           SUBSTRING("s" FROM 50 FOR 2),
           SUBSTRING("s", 7, 4),
           SUBSTRING("s", 50),
           SUBSTRING("s" FROM '[a-z]+k'),
           SUBSTRING("s" FROM '[A-Z]+'),
           POSITION('r' IN "s"),
           POSITION('' IN "s"),
           OVERLAY("s" PLACING 'lake' FROM 2),
           OVERLAY("s" PLACING 'sea' FROM 1 FOR 5),
           OVERLAY('river' PLACING 's' FROM 9),
           TRIM('  a b '),
           TRIM(LEADING '0' FROM '0070'),
           TRIM(TRAILING '0' FROM '0070'),
           TRIM('0' FROM '0070'),
           INITCAP('aNNA-maria  o''neil'),
           LOWER('ÄB C'),
           CHARACTER_LENGTH("s"),
           "s" || "none",
           COALESCE("none", NULLIF("s", "s"), 'x'),
           NULLIF("s", 'x')
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {rest: bank 42, part: bank, until_end: '42', from_zero: ri, no_length: '', behind: '', commas: bank, commas_behind: null, match: bank, no_match: null, position: 1, position_of_nothing: 1, overlay: rlake bank 42, overlay_part: sea bank 42, overlay_behind: rivers, trim: a b, trim_zeros: '70', trim_end: '007', trim_both: '7', initcap: 'Anna-maria  O''neil', lower: 'äb c', length: 13, joined: null, coalesce: x, not_same: river bank 42}
  errors: []
why: >
  SUBSTRING behind the end is empty in the form with FROM, and NULL in the form with commas. OVERLAY replaces
  as many characters as the new text has, unless FOR says otherwise. INITCAP changes letters after blanks
  only.
