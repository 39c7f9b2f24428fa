# The shop of `leat demo`. All of its data is made up.
#
# cash registers ─► sales ─► shop (SQL) ─► sales-per-minute, popular-items, spikes
#                         ─► sales-to-lake ─► Parquet files
# camera ─► door ─► detector ─► detections, alerts
apiVersion: leat.dev/v1alpha1
kind: Stream
metadata: {name: sales}
spec:
  shardCount: 2
  storage: {retentionBytesPerShard: 268435456}
---
apiVersion: leat.dev/v1alpha1
kind: Stream
metadata: {name: sales-per-minute}
spec: {shardCount: 1}
---
apiVersion: leat.dev/v1alpha1
kind: Stream
metadata: {name: popular-items}
spec: {shardCount: 1}
---
apiVersion: leat.dev/v1alpha1
kind: Stream
metadata: {name: spikes}
spec: {shardCount: 1}
---
apiVersion: leat.dev/v1alpha1
kind: Stream
metadata: {name: detections}
spec: {shardCount: 1}
---
apiVersion: leat.dev/v1alpha1
kind: Stream
metadata: {name: alerts}
spec: {shardCount: 1}
---
apiVersion: leat.dev/v1alpha1
kind: AnalyticsApp
metadata: {name: shop}
spec:
  runtime: SQL
  sql:
    dialect: Flink
    code: |
      CREATE TABLE sales (
        register STRING, item STRING, price DECIMAL(9, 2), sold_at TIMESTAMP(3),
        WATERMARK FOR sold_at AS sold_at - INTERVAL '1' SECOND
      ) WITH ('connector' = 'kinesis', 'stream' = 'sales', 'format' = 'json',
              'scan.stream.initpos' = 'TRIM_HORIZON');

      CREATE TABLE sales_per_minute (window_end TIMESTAMP(3), sold BIGINT, revenue DECIMAL(12, 2))
        WITH ('connector' = 'kinesis', 'stream' = 'sales-per-minute', 'format' = 'json',
              'json.encode.decimal-as-plain-number' = 'true');
      INSERT INTO sales_per_minute
        SELECT window_end, COUNT(*), SUM(price)
        FROM TABLE(TUMBLE(TABLE sales, DESCRIPTOR(sold_at), INTERVAL '1' MINUTE))
        GROUP BY window_start, window_end;

      CREATE VIEW items AS
        SELECT window_start, window_end, window_time, item, COUNT(*) AS sold
        FROM TABLE(TUMBLE(TABLE sales, DESCRIPTOR(sold_at), INTERVAL '10' SECOND))
        GROUP BY window_start, window_end, window_time, item;

      CREATE TABLE popular_items (window_end TIMESTAMP(3), place BIGINT, item STRING, sold BIGINT)
        WITH ('connector' = 'kinesis', 'stream' = 'popular-items', 'format' = 'json');
      INSERT INTO popular_items
        SELECT window_end, place, item, sold FROM (
          SELECT *, ROW_NUMBER() OVER (PARTITION BY window_start, window_end ORDER BY sold DESC) AS place
          FROM items)
        WHERE place <= 3;

      CREATE TABLE spikes (window_end TIMESTAMP(3), item STRING, sold BIGINT, average BIGINT)
        WITH ('connector' = 'kinesis', 'stream' = 'spikes', 'format' = 'json');
      INSERT INTO spikes
        SELECT window_end, item, sold, average FROM (
          SELECT window_end, item, sold, AVG(sold) OVER (PARTITION BY item ORDER BY window_time
            RANGE BETWEEN INTERVAL '50' SECOND PRECEDING AND CURRENT ROW) AS average
          FROM items)
        WHERE sold >= 100 AND sold > 2 * average;
---
apiVersion: leat.dev/v1alpha1
kind: DeliveryStream
metadata: {name: sales-to-lake}
spec:
  source:
    stream: {name: sales, startingPosition: TRIM_HORIZON}
  buffering: {intervalSeconds: 5}
  formatConversion:
    output: {parquet: {timestampType: INT64}}
    schema:
      columns:
        - {name: register, type: string}
        - {name: item, type: string}
        - {name: price, type: 'decimal(9,2)'}
        - {name: sold_at, type: timestamp}
        - {name: made_up, type: boolean}
  destination:
    directory:
      path: lake
      prefix: sales/!{timestamp:yyyy-MM-dd}/
      errorOutputPrefix: errors/!{firehose:error-output-type}/
  compaction: {intervalSeconds: 600, ageSecondsMin: 300}
---
apiVersion: leat.dev/v1alpha1
kind: VideoStream
metadata: {name: door}
spec:
  retentionHours: 1
  detectors:
    - name: movement
      motion: {}
      stream: {name: detections}
      zones:
        - name: entrance
          polygon:
            - {xPercent: 50, yPercent: 50}
            - {xPercent: 100, yPercent: 50}
            - {xPercent: 100, yPercent: 100}
            - {xPercent: 50, yPercent: 100}
  alerts:
    - name: visitor
      zones: [entrance]
      cooldownSeconds: 10
      stream: {name: alerts}
