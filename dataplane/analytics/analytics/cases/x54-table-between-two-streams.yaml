id: x54-table-between-two-streams
title: A window lasts over a join with a reference table, and over an outer join
input:
  name_prefix: POST
  format: JSON
  columns:
    - {name: kind, type: VARCHAR(8), path: $.kind}
    - {name: parcel, type: INTEGER, path: $.parcel}
  records:
    - {at: '2026-06-02 10:00:01.000', data: '{"kind":"sent","parcel":7}'}
    - {at: '2026-06-02 10:00:02.000', data: '{"kind":"weighed","parcel":7}'}
    - {at: '2026-06-02 10:00:03.000', data: '{"kind":"paid","parcel":7}'}
  clock: '2026-06-02 11:00:00.000'
reference_table:
  name: NAMES
  format: CSV
  columns:
    - {name: parcel, type: INTEGER}
    - {name: owner, type: VARCHAR(8)}
  data: "7,Ida\r\n8,Tom\r\n"
sql: |
  CREATE STREAM "SENT" ("parcel" INTEGER);
  CREATE PUMP "A" AS INSERT INTO "SENT" SELECT STREAM "parcel" FROM "POST_001" WHERE "kind" = 'sent';
  CREATE STREAM "WEIGHED" ("parcel" INTEGER);
  CREATE PUMP "B" AS INSERT INTO "WEIGHED" SELECT STREAM "parcel" FROM "POST_001" WHERE "kind" = 'weighed';
  CREATE STREAM "PAID" ("parcel" INTEGER);
  CREATE PUMP "C" AS INSERT INTO "PAID" SELECT STREAM "parcel" FROM "POST_001" WHERE "kind" = 'paid';
  CREATE STREAM "OWNERS" ("owner" VARCHAR(8));
  CREATE PUMP "D" AS INSERT INTO "OWNERS" SELECT STREAM n."owner"
    FROM "SENT" OVER (RANGE INTERVAL '10' SECOND PRECEDING) AS s JOIN "NAMES" AS n ON s."parcel" = n."parcel"
    JOIN "PAID" OVER (RANGE INTERVAL '10' SECOND PRECEDING) AS p ON s."parcel" = p."parcel";
  CREATE STREAM "DONE" ("weighed" INTEGER, "paid" INTEGER);
  CREATE PUMP "E" AS INSERT INTO "DONE" SELECT STREAM w."parcel", p."parcel"
    FROM "SENT" OVER (RANGE INTERVAL '10' SECOND PRECEDING) AS s
    LEFT JOIN "WEIGHED" OVER (RANGE INTERVAL '10' SECOND PRECEDING) AS w ON s."parcel" = w."parcel"
    JOIN "PAID" OVER (RANGE INTERVAL '10' SECOND PRECEDING) AS p ON s."parcel" = p."parcel";
expected:
  streams:
    OWNERS:
      order: exact
      rows:
        - {owner: Ida}
    DONE:
      order: exact
      rows:
        - {weighed: 7, paid: 7}
  errors: []
why: >
  The payment comes last, and both of its partners are still in their windows. The lines of the table end as in files
  of Windows.
