id: f66-local-days-and-hours
title: Windows over instants follow the local clock, also when it repeats an hour
dialect: Flink
input:
  records:
    - {at: '2024-10-28 12:00:00.000', data: '{"id": 1, "ts": "2024-10-26 21:59:59Z"}'}
    - {at: '2024-10-28 12:00:00.001', data: '{"id": 2, "ts": "2024-10-26 22:00:00Z"}'}
    - {at: '2024-10-28 12:00:00.002', data: '{"id": 3, "ts": "2024-10-27 00:10:00Z"}'}
    - {at: '2024-10-28 12:00:00.003', data: '{"id": 4, "ts": "2024-10-27 00:50:00Z"}'}
    - {at: '2024-10-28 12:00:00.004', data: '{"id": 5, "ts": "2024-10-27 01:10:00Z"}'}
    - {at: '2024-10-28 12:00:00.005', data: '{"id": 6, "ts": "2024-10-27 22:59:00Z"}'}
    - {at: '2024-10-28 12:00:00.006', data: '{"id": 7, "ts": "2024-10-27 23:00:10Z"}'}
    - {at: '2024-10-28 12:00:00.007', data: '{"id": 8, "ts": "2024-10-27 22:59:30Z"}'}
  clock: '2024-11-01 00:00:00.000'
sql: |
  SET 'table.local-time-zone' = 'Europe/Berlin';
  CREATE TABLE taps (
    id INT, ts TIMESTAMP(3) WITH LOCAL TIME ZONE, arrived AS PROCTIME(), put TIMESTAMP(3) METADATA FROM 'timestamp',
    WATERMARK FOR ts AS ts - INTERVAL '5' SECOND
  ) WITH ('connector' = 'kinesis', 'stream' = 'taps', 'format' = 'json');
  CREATE TABLE DAYS (d TIMESTAMP(3), n BIGINT);
  CREATE TABLE HALVES (h TIMESTAMP(3), n BIGINT);
  CREATE TABLE ARRIVALS (h TIMESTAMP(3), put TIMESTAMP(3), latest TIMESTAMP(3), epoch BIGINT);
  INSERT INTO DAYS SELECT window_start, COUNT(*)
    FROM TABLE(TUMBLE(TABLE taps, DESCRIPTOR(ts), INTERVAL '1' DAY)) GROUP BY window_start, window_end;
  INSERT INTO HALVES SELECT TUMBLE_START(ts, INTERVAL '30' MINUTE), COUNT(*)
    FROM taps WHERE id BETWEEN 3 AND 5 GROUP BY TUMBLE(ts, INTERVAL '30' MINUTE);
  INSERT INTO ARRIVALS SELECT window_start, MIN(put), MAX(LOCALTIMESTAMP), MAX(UNIX_TIMESTAMP())
    FROM TABLE(TUMBLE(TABLE taps, DESCRIPTOR(arrived), INTERVAL '1' HOUR)) GROUP BY window_start, window_end;
expected:
  streams:
    DAYS:
      order: exact
      rows:
        - {d: '2024-10-26 00:00:00.000', n: 1}
        - {d: '2024-10-27 00:00:00.000', n: 5}
        - {d: '2024-10-28 00:00:00.000', n: 1}
    HALVES:
      order: exact
      rows:
        - {h: '2024-10-27 02:00:00.000', n: 2}
        - {h: '2024-10-27 02:30:00.000', n: 1}
    ARRIVALS:
      order: exact
      rows:
        - {h: '2024-10-28 13:00:00.000', put: '2024-10-28 13:00:00.000', latest: '2024-10-28 13:00:00.007', epoch: 1730116800}
  errors:
    - {pump: DAYS, late: '{"id":8,"ts":"2024-10-27 22:59:30.000","arrived":"2024-10-28 12:00:00.007","put":"2024-10-28 13:00:00.007"}'}
why: The window from 02:00 is still open at the first 02:50, because the clocks show 02:10 again. October 27 has 25 hours.
