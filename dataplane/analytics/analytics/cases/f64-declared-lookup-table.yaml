id: f64-declared-lookup-table
title: A reference table takes the place of a table with another connector
dialect: Flink
input:
  records: [{at: '2026-05-04 12:00:00.000', data: '{"id": 1, "zone": "n"}'}]
reference_table:
  name: zones
  format: CSV
  columns: [{name: zone, type: VARCHAR(4)}, {name: depot, type: VARCHAR(8)}]
  data: n,Kiel
sql: |
  CREATE TABLE parcels (id INT, zone STRING, seen AS PROCTIME()) WITH ('connector' = 'kinesis', 'stream' = 'parcels');
  CREATE TABLE zones (zone STRING, depot STRING) WITH ('connector' = 'jdbc', 'url' = 'jdbc:postgresql:zones', 'table-name' = 'zones');
  CREATE TABLE routes (id INT, depot STRING);
  INSERT INTO routes SELECT p.id, z.depot FROM parcels AS p JOIN zones FOR SYSTEM_TIME AS OF p.seen AS z ON p.zone = z.zone;
expected:
  streams:
    routes: {order: exact, rows: [{id: 1, depot: Kiel}]}
