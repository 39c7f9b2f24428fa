id: f63-temporal-join
title: A table with a primary key has versions, and a row is late when its version has been replaced
dialect: Flink
input:
  records:
    - {at: '2026-05-04 12:00:00.000', stream: parcels, data: '{"id": 1, "zone": "n", "ts": "2026-05-04 08:00:00"}'}
    - {at: '2026-05-04 12:00:00.100', stream: parcels, data: '{"id": 2, "zone": "n", "ts": "2026-05-04 08:00:10"}'}
    - {at: '2026-05-04 12:00:00.200', stream: tariffs, data: '{"zone": "n", "fee": 4, "ts": "2026-05-04 08:00:10"}'}
    - {at: '2026-05-04 12:00:00.300', stream: tariffs, data: '{"zone": "n", "fee": 5, "ts": "2026-05-04 08:00:20"}'}
    - {at: '2026-05-04 12:00:00.400', stream: tariffs, data: '{"zone": "s", "fee": 9, "ts": "2026-05-04 08:01:00"}'}
    - {at: '2026-05-04 12:00:00.500', stream: parcels, data: '{"id": 3, "zone": "n", "ts": "2026-05-04 08:00:50"}'}
    - {at: '2026-05-04 12:00:00.600', stream: parcels, data: '{"id": 4, "zone": "n", "ts": "2026-05-04 08:00:15"}'}
    - {at: '2026-05-04 12:00:00.700', stream: parcels, data: '{"id": 5, "zone": "n", "ts": "2026-05-04 08:00:25"}'}
  clock: '2026-05-04 13:00:00.000'
sql: |
  CREATE TABLE parcels (id INT, zone STRING, ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '1' SECOND)
    WITH ('connector' = 'kinesis', 'stream' = 'parcels');
  CREATE TABLE tariffs (zone STRING, fee INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts, PRIMARY KEY (zone) NOT ENFORCED)
    WITH ('connector' = 'kinesis', 'stream' = 'tariffs');
  CREATE TABLE bills (id INT, fee INT);
  INSERT INTO bills SELECT p.id, t.fee FROM parcels AS p LEFT JOIN tariffs FOR SYSTEM_TIME AS OF p.ts AS t ON p.zone = t.zone;
expected:
  streams:
    bills:
      order: exact
      rows: [{id: 1, fee: null}, {id: 2, fee: 4}, {id: 5, fee: 5}, {id: 3, fee: 5}]
  errors: [{late: '{"id":4,"zone":"n","ts":"2026-05-04 08:00:15.000"}'}]
why: Parcels 4 and 5 come after the watermark. The tariff of parcel 5 is still known.
