id: f61-both-kinds-of-time
title: A table with a watermark has a processing time too
dialect: Flink
input:
  records:
    - {at: '2026-05-04 12:00:10.000', data: '{"id": 1, "ts": "2026-05-04 08:00:50"}'}
    - {at: '2026-05-04 12:00:20.000', data: '{"id": 1, "ts": "2026-05-04 08:00:45"}'}
    - {at: '2026-05-04 12:01:05.000', data: '{"id": 2, "ts": "2026-05-04 08:00:48"}'}
    - {at: '2026-05-04 12:02:00.000', data: '{"id": 3, "ts": "2026-05-04 08:01:30"}'}
  clock: '2026-05-04 13:00:00.000'
sql: |
  CREATE TABLE scans (id INT, ts TIMESTAMP(3), seen AS PROCTIME(), WATERMARK FOR ts AS ts - INTERVAL '10' SECOND)
    WITH ('connector' = 'kinesis', 'stream' = 'scans');
  CREATE VIEW narrow AS SELECT id, ts FROM scans;
  CREATE VIEW stamped AS SELECT *, PROCTIME() AS seen FROM narrow;

  CREATE TABLE by_arrival (began TIMESTAMP(3), n BIGINT);
  INSERT INTO by_arrival SELECT window_start, COUNT(*) FROM TUMBLE(TABLE scans, DESCRIPTOR(seen), INTERVAL '1' MINUTE)
    GROUP BY window_start, window_end;

  CREATE TABLE peaks (began TIMESTAMP(3), peak BIGINT);
  INSERT INTO peaks SELECT TUMBLE_START(t, INTERVAL '2' MINUTE), MAX(n) FROM (
    SELECT TUMBLE_PROCTIME(seen, INTERVAL '1' MINUTE) AS t, COUNT(*) AS n FROM stamped GROUP BY TUMBLE(seen, INTERVAL '1' MINUTE))
  GROUP BY TUMBLE(t, INTERVAL '2' MINUTE);

  CREATE TABLE first_copies (began TIMESTAMP(3), n BIGINT, earliest TIMESTAMP(3));
  INSERT INTO first_copies SELECT TUMBLE_START(ts, INTERVAL '1' MINUTE), COUNT(*), MIN(ts)
    FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY id ORDER BY seen) AS copy FROM stamped) WHERE copy = 1
    GROUP BY TUMBLE(ts, INTERVAL '1' MINUTE);

  CREATE TABLE repeats (id INT);
  INSERT INTO repeats SELECT a.id FROM scans AS a JOIN scans AS b
    ON a.id = b.id AND b.seen > a.seen AND b.seen < a.seen + INTERVAL '1' MINUTE;

  CREATE TABLE totals (total INT, recent BIGINT);
  INSERT INTO totals SELECT SUM(id) OVER (ORDER BY seen ROWS 1 PRECEDING),
    COUNT(*) OVER (ORDER BY seen RANGE INTERVAL '50' SECOND PRECEDING) FROM scans;
expected:
  streams:
    by_arrival:
      order: exact
      rows:
        - {began: '2026-05-04 12:00:00.000', n: 2}
        - {began: '2026-05-04 12:01:00.000', n: 1}
        - {began: '2026-05-04 12:02:00.000', n: 1}
    peaks:
      order: exact
      rows: [{began: '2026-05-04 12:00:00.000', peak: 2}, {began: '2026-05-04 12:02:00.000', peak: 1}]
    first_copies:
      order: exact
      rows:
        - {began: '2026-05-04 08:00:00.000', n: 2, earliest: '2026-05-04 08:00:48.000'}
        - {began: '2026-05-04 08:01:00.000', n: 1, earliest: '2026-05-04 08:01:30.000'}
    repeats: {order: exact, rows: [{id: 1}]}
    totals:
      order: exact
      rows: [{total: 1, recent: 1}, {total: 2, recent: 2}, {total: 3, recent: 2}, {total: 5, recent: 1}]
why: The copy of scan 1 that arrives first counts, although the other one has the earlier event time.
