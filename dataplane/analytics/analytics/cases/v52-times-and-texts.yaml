id: v52-times-and-texts
title: Times from texts and texts from times
input:
  name_prefix: SOURCE_SQL_STREAM
  format: JSON
  row_path: $
  columns:
    - {name: t, type: TIMESTAMP, path: $.t}
    - {name: format, type: VARCHAR(20), path: $.format}
    - {name: text, type: VARCHAR(20), path: $.text}
  records:
    - {at: '2024-09-12 07:30:01.000', data: '{"t":"2024-11-30 22:47:38.250","format":"yyyyMMddHHmmss","text":"20241224183015"}'}
  clock: '2024-09-12 07:40:00.000'
sql: |
  CREATE OR REPLACE STREAM "OUT1" ("day" DATE, "time" TIME, "no_year" TIMESTAMP, "from_columns" TIMESTAMP, "iso" VARCHAR(30), "words" VARCHAR(30), "half_day" VARCHAR(30), "numbers" VARCHAR(30), "date_text" VARCHAR(30), "time_text" VARCHAR(30));
  CREATE OR REPLACE PUMP "P1" AS INSERT INTO "OUT1"
    SELECT STREAM
           CHAR_TO_DATE('dd.MM.yyyy', '24.12.2024 18:30'),
           CHAR_TO_TIME('HH:mm', '18:30:15'),
           CHAR_TO_TIMESTAMP('MM/dd HH', '12/24 18'),
           CHAR_TO_TIMESTAMP("format", "text"),
           TIMESTAMP_TO_CHAR('yyyy-MM-dd''T''HH:mm:ss.SSS', "t"),
           TIMESTAMP_TO_CHAR('EEE, d MMM yy', "t"),
           TIMESTAMP_TO_CHAR('hh:mm a', "t"),
           TIMESTAMP_TO_CHAR('D u w', "t"),
           DATE_TO_CHAR('d/M/yyyy', DATE '2024-02-09'),
           TIME_TO_CHAR('HHmm', TIME '09:10:11')
    FROM "SOURCE_SQL_STREAM_001";
expected:
  streams:
    OUT1:
      order: exact
      rows:
        - {day: '2024-12-24', time: '18:30:00.000', no_year: '1970-12-24 18:00:00.000', from_columns: '2024-12-24 18:30:15.000', iso: '2024-11-30T22:47:38.250', words: 'Sat, 30 Nov 24', half_day: '10:47 PM', numbers: '335 6 48', date_text: '9/2/2024', time_text: '0910'}
  errors: []
why: >
  The format comes first. Its letters are those of the Java class SimpleDateFormat.
