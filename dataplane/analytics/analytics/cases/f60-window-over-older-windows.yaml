id: f60-window-over-older-windows
title: TUMBLE_ROWTIME and SESSION_ROWTIME are event times for further windows
dialect: Flink
input:
  records:
    - {at: '2026-05-04 12:00:00.000', data: '{"ts": "2026-05-04 08:00:01"}'}
    - {at: '2026-05-04 12:00:01.000', data: '{"ts": "2026-05-04 08:00:09"}'}
    - {at: '2026-05-04 12:00:02.000', data: '{"ts": "2026-05-04 08:00:55"}'}
    - {at: '2026-05-04 12:00:03.000', data: '{"ts": "2026-05-04 08:01:30"}'}
  clock: '2026-05-04 13:00:00.000'
sql: |
  CREATE TABLE scans (ts TIMESTAMP(3), WATERMARK FOR ts AS ts) WITH ('connector' = 'kinesis', 'stream' = 'scans');
  CREATE TABLE peaks (began TIMESTAMP(3), peak BIGINT);
  CREATE TABLE bursts (began TIMESTAMP(3), bursts BIGINT);
  INSERT INTO peaks SELECT TUMBLE_START(t, INTERVAL '1' MINUTE), MAX(n) FROM (
    SELECT TUMBLE_ROWTIME(ts, INTERVAL '10' SECOND) AS t, COUNT(*) AS n FROM scans GROUP BY TUMBLE(ts, INTERVAL '10' SECOND))
  GROUP BY TUMBLE(t, INTERVAL '1' MINUTE);
  INSERT INTO bursts SELECT TUMBLE_START(t, INTERVAL '1' MINUTE), COUNT(*) FROM (
    SELECT SESSION_ROWTIME(ts, INTERVAL '10' SECOND) AS t FROM scans GROUP BY SESSION(ts, INTERVAL '10' SECOND))
  GROUP BY TUMBLE(t, INTERVAL '1' MINUTE);
expected:
  streams:
    peaks:
      order: exact
      rows: [{began: '2026-05-04 08:00:00.000', peak: 2}, {began: '2026-05-04 08:01:00.000', peak: 1}]
    bursts:
      order: exact
      rows: [{began: '2026-05-04 08:00:00.000', bursts: 1}, {began: '2026-05-04 08:01:00.000', bursts: 2}]
why: The session of the third scan ends at 08:01:05, so it belongs to the second minute.
