"""Queries with `table.local-time-zone`, at times around the changes of clocks."""

import json
from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime, timedelta

from e2e.flink.answers.changes import statements
from e2e.flink.answers.group import CHANGES, Group, each, group

# Berlin skips an hour at 01:00 UTC on March 31, and repeats one on October 27.
TIMES = [
    "2024-01-15 23:30:00.25",
    "2024-07-31 22:10:07",
    "2024-03-31 00:59:59",
    "2024-03-31 02:30:00",
    "2024-10-27 00:30:00",
    "2024-10-27 01:30:00",
    "2024-10-27 02:30:00",
]

VALUES = f"""z; t; CAST(z AS STRING); CAST(z AS TIMESTAMP(3)); CAST(z AS DATE); CAST(z AS TIME)
    CAST(t AS TIMESTAMP_LTZ(3))
    CAST(s AS TIMESTAMP_LTZ(3)); CAST(CAST(t AS DATE) AS TIMESTAMP_LTZ(3)); CAST(CAST(z AS TIMESTAMP_LTZ(0)) AS STRING)
    CAST(TO_TIMESTAMP_LTZ(n, 0) AS STRING); FROM_UNIXTIME(n); FROM_UNIXTIME(n, 'HH:mm Z'); UNIX_TIMESTAMP(s)
    UNIX_TIMESTAMP(s || ' +0100', 'yyyy-MM-dd HH:mm:ss Z'); TO_TIMESTAMP(s); TO_DATE(s); DATE_FORMAT(t, 'dd HH:mm')
    {each("DATE_FORMAT(z, '@')", "yyyy-MM-dd HH:mm; EEE h a; XXX; X; xx; Z; z").strip()}
    {each("EXTRACT(@ FROM z)", "YEAR; QUARTER; MONTH; WEEK; DAY; DOY; DOW; HOUR; MINUTE; SECOND; EPOCH").strip()}
    HOUR(z); DAYOFMONTH(z); FLOOR(z TO HOUR); FLOOR(z TO DAY); FLOOR(z TO MONTH); CEIL(z TO HOUR); CEIL(z TO DAY)
    z + INTERVAL '1' DAY; z - INTERVAL '90' MINUTE; z + INTERVAL '1' MONTH; TIMESTAMPADD(HOUR, 3, z)
    TIMESTAMPDIFF(HOUR, TO_TIMESTAMP_LTZ(1704067200, 0), z); z < t; z = CAST(t AS TIMESTAMP_LTZ(3))
    z > TIMESTAMP '2024-10-27 02:00:00'; z BETWEEN CAST('2024-03-31 00:00:00' AS TIMESTAMP_LTZ(3)) AND t
    CASE WHEN n > 1720000000 THEN z END; JSON_OBJECT('at' VALUE z); ARRAY[z]; CAST(ARRAY[z] AS STRING)
    CAST(ARRAY[z] AS ARRAY<TIMESTAMP(3)>)"""

WINDOWS = """
SELECT window_start, window_end, window_time, COUNT(*) AS n
  FROM TABLE(TUMBLE(TABLE given, DESCRIPTOR(ts), INTERVAL '1' DAY)) GROUP BY window_start, window_end, window_time;
SELECT window_start, COUNT(*) AS n, MAX(ts) AS latest, COUNT(DISTINCT k) AS keys
  FROM TABLE(TUMBLE(TABLE given, DESCRIPTOR(ts), INTERVAL '1' HOUR)) GROUP BY window_start, window_end;
SELECT k, window_end, COUNT(*) AS n, COUNT(DISTINCT id % 5) AS m
  FROM TABLE(HOP(TABLE given, DESCRIPTOR(ts), INTERVAL '4' HOUR, INTERVAL '12' HOUR))
  GROUP BY k, window_start, window_end;
SELECT window_start, window_end, SUM(id) AS total
  FROM TABLE(CUMULATE(TABLE given, DESCRIPTOR(ts), INTERVAL '6' HOUR, INTERVAL '1' DAY))
  GROUP BY window_start, window_end;
SELECT id, window_start FROM TABLE(TUMBLE(TABLE given, DESCRIPTOR(ts), INTERVAL '1' DAY));
SELECT TUMBLE_START(ts, INTERVAL '1' DAY) AS first, TUMBLE_ROWTIME(ts, INTERVAL '1' DAY) AS last_time, COUNT(*) AS n
  FROM given GROUP BY TUMBLE(ts, INTERVAL '1' DAY);
SELECT k, SESSION_START(ts, INTERVAL '3' HOUR) AS first, SESSION_END(ts, INTERVAL '3' HOUR) AS after_last, COUNT(*) AS n
  FROM given WHERE id % 20 < 12 GROUP BY k, SESSION(ts, INTERVAL '3' HOUR);
SELECT id, window_start FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY window_start, window_end ORDER BY id DESC) AS r
  FROM TABLE(TUMBLE(TABLE given, DESCRIPTOR(ts), INTERVAL '1' DAY))) WHERE r <= 2;
WITH hours AS (SELECT window_time AS hour_time, COUNT(*) AS n
  FROM TABLE(TUMBLE(TABLE given, DESCRIPTOR(ts), INTERVAL '1' HOUR)) GROUP BY window_start, window_end, window_time)
  SELECT window_start, SUM(n) AS n, COUNT(*) AS hours
  FROM TABLE(TUMBLE(TABLE hours, DESCRIPTOR(hour_time), INTERVAL '1' DAY)) GROUP BY window_start, window_end;
WITH w AS (SELECT * FROM TABLE(TUMBLE(TABLE given, DESCRIPTOR(ts), INTERVAL '4' HOUR)))
  SELECT a.id, b.id AS other FROM w a JOIN w b
  ON a.k = b.k AND a.id < b.id AND a.window_start = b.window_start AND a.window_end = b.window_end;
SELECT a.id, b.id AS other FROM given a JOIN given b
  ON a.k <> b.k AND a.ts BETWEEN b.ts - INTERVAL '1' HOUR AND b.ts AND a.id / 1000 = b.id / 1000;
SELECT id, COUNT(*) OVER (ORDER BY ts RANGE BETWEEN INTERVAL '2' HOUR PRECEDING AND CURRENT ROW) AS n FROM given;
SELECT CAST(ts AS DATE) AS d, COUNT(*) AS n FROM given GROUP BY CAST(ts AS DATE);
SELECT * FROM given MATCH_RECOGNIZE (PARTITION BY k ORDER BY ts
  MEASURES A.id AS id, CAST(B.ts AS STRING) AS shown PATTERN (A B) WITHIN INTERVAL '2' HOUR DEFINE A AS id % 7 = 0);
"""


def zones() -> Iterator[Group]:
    seconds = [int(datetime.fromisoformat(f"{time}Z").timestamp()) for time in TIMES]
    rows = [(f"{time}Z", time, time[:19], second) for time, second in zip(TIMES, seconds, strict=True)]
    values = group("z TIMESTAMP_LTZ(3), t TIMESTAMP(3), s STRING, n BIGINT", [*rows, (None,) * 4], VALUES)
    for zone in ["Europe/Berlin", "Asia/Kolkata"]:
        yield replace(values, zone=zone)
    stored = ["SELECT z, t FROM given"]
    yield replace(values, queries=stored, result="z TIMESTAMP(3), t TIMESTAMP_LTZ(3)", zone="America/New_York")
    columns = "id INT, k INT, n BIGINT, ts AS TO_TIMESTAMP_LTZ(n, 3), WATERMARK FOR ts AS ts - INTERVAL '9' DAY"
    for zone, day in [("Europe/Berlin", "2024-03-30"), ("Europe/Berlin", "2024-10-26"), ("GMT-03:30", "2024-01-01")]:
        times = [datetime.fromisoformat(f"{day} 12:00Z") + timedelta(minutes=37 * it) for it in range(60)]
        records = [{"id": it, "k": it % 2, "n": 1000 * int(time.timestamp())} for it, time in enumerate(times)]
        yield Group(columns, list(map(json.dumps, records)), statements(WINDOWS), write=CHANGES, zone=zone)
