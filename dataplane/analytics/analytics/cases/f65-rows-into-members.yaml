id: f65-rows-into-members
title: A ROW fills the members of a table, and nested values pass through windows and joins
dialect: Flink
input:
  records:
    - {at: '2026-05-04 12:00:00.000', data: '{"id": 1, "to": {"town": "Kiel", "zip": 24103}, "stops": ["a", "b"], "ts": "2026-05-04 08:00:00"}'}
    - {at: '2026-05-04 12:00:01.000', data: '{"id": 2, "stops": ["b"], "ts": "2026-05-04 08:00:30"}'}
    - {at: '2026-05-04 12:00:02.000', data: '{"id": 3, "stops": "b", "ts": "2026-05-04 08:00:40"}'}
  clock: '2026-05-04 13:00:00.000'
sql: |
  CREATE TABLE parcels (id INT, `to` ROW<town STRING, zip INT>, stops ARRAY<STRING>, ts TIMESTAMP(3), WATERMARK FOR ts AS ts)
    WITH ('connector' = 'kinesis', 'stream' = 'parcels');
  CREATE TABLE labels (id INT, address ROW<place STRING, code BIGINT>);
  INSERT INTO labels (address, id) SELECT `to`, id FROM parcels;
  CREATE TABLE loads (stop STRING, ids ARRAY<BIGINT>);
  CREATE VIEW visits AS SELECT id, ts, stop FROM parcels JOIN UNNEST(stops) AS t (stop) ON stop <> 'c';
  INSERT INTO loads SELECT stop, ARRAY_AGG(id) FROM TUMBLE(TABLE visits, DESCRIPTOR(ts), INTERVAL '1' MINUTE)
    GROUP BY stop, window_start, window_end;
expected:
  streams:
    labels:
      order: exact
      rows: [{id: 1, address.place: Kiel, address.code: 24103}, {id: 2, address.place: null, address.code: null}]
    loads: {order: exact, rows: [{stop: a, ids: '[1]'}, {stop: b, ids: '[1, 2]'}]}
  errors: [{record: 3}]
