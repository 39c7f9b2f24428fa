id: x53-parts-of-a-total
title: Quotients of totals and means of decimals keep their digits
input:
  name_prefix: VOTES
  format: JSON
  columns:
    - {name: yes, type: BOOLEAN, path: $.yes}
    - {name: weight, type: 'DECIMAL(9,0)', path: $.weight}
    - {name: grams, type: REAL, path: $.grams}
  records:
    - {at: '2026-06-02 10:00:01.000', data: '{"yes":true,"weight":1,"grams":89.3}'}
    - {at: '2026-06-02 10:00:02.000', data: '{"yes":false,"weight":1,"grams":0.1}'}
    - {at: '2026-06-02 10:00:03.000', data: '{"yes":true,"weight":3,"grams":2.5}'}
  clock: '2026-06-02 11:00:00.000'
sql: |
  CREATE STREAM "SHARES" ("share" DOUBLE, "mean" DOUBLE);
  CREATE PUMP "P1" AS INSERT INTO "SHARES"
    SELECT STREAM SUM(CASE WHEN "yes" THEN 1.0 ELSE 0.0 END) / COUNT(*), AVG("weight") FROM "VOTES_001" AS v
    GROUP BY STEP(v.ROWTIME BY INTERVAL '60' SECOND);
  CREATE STREAM "TEXTS" ("grams" VARCHAR(20), "product" DECIMAL(18,2));
  CREATE PUMP "P2" AS INSERT INTO "TEXTS"
    SELECT STREAM CAST("grams" AS VARCHAR(20)), ("weight" / 3) * ("weight" / 3) FROM "VOTES_001";
expected:
  streams:
    SHARES:
      order: exact
      rows:
        - {share: 0.666666666667, mean: 1.666667}
    TEXTS:
      order: exact
      rows:
        - {grams: '89.3', product: 0.11}
        - {grams: '0.1', product: 0.11}
        - {grams: '2.5', product: 1.00}
  errors: []
why: >
  Two of three votes are yes. A REAL has about seven digits, and its text has no others.
