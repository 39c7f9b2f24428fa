id: e12-number-columns
title: Numbers, texts and booleans fill number columns up to their limits
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: tiny, type: TINYINT, path: $.tiny}
    - {name: small, type: SMALLINT, path: $.small}
    - {name: big, type: BIGINT, path: $.big}
    - {name: exact, type: 'DECIMAL(5,2)', path: $.exact}
    - {name: single, type: REAL, path: $.single}
    - {name: yes, type: DOUBLE, path: $.yes}
    - {name: no, type: 'DECIMAL(4,1)', path: $.no}
    - {name: small_text, type: SMALLINT, path: $.small_text}
    - {name: exact_text, type: 'DECIMAL(6,3)', path: $.exact_text}
  records:
    - {at: '2031-04-09 08:00:01.000', data: '{"tiny":-128,"small":32767,"big":-9223372036854775808,"exact":-999.99,"single":0.5,"yes":true,"no":false,"small_text":"-40","exact_text":"12.375"}'}
  clock: '2031-04-09 08:10:00.000'
sql: |
  CREATE OR REPLACE STREAM "NUMBERS" ("tiny" TINYINT, "small" SMALLINT, "big" BIGINT, "exact" DECIMAL(5,2), "single" REAL,
    "yes" DOUBLE, "no" DECIMAL(4,1), "small_text" SMALLINT, "exact_text" DECIMAL(6,3));
  CREATE OR REPLACE PUMP "COPY" AS INSERT INTO "NUMBERS" SELECT STREAM * FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    NUMBERS:
      order: exact
      rows:
        - {tiny: -128, small: 32767, big: -9223372036854775808, exact: -999.99, single: 0.5, yes: 1.0, no: 0, small_text: -40, exact_text: 12.375}
  errors: []
