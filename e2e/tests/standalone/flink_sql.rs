//! Applications in Flink SQL on the shards of a running server.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use aws_sdk_kinesis::primitives::Blob;
use aws_sdk_kinesis::types::{PutRecordsRequestEntry, ShardIteratorType};
use e2e::{Leat, Start};
use rand::RngExt;
use serde_json::{Value, json};

use crate::analytics::wait_for_metric;
use crate::clients::rust_sdk;
use crate::process::read_all;

const RESOURCES: &str = "
{apiVersion: leat.dev/v1alpha1, kind: Stream, metadata: {name: taps}, spec: {shardCount: 4}}
---
{apiVersion: leat.dev/v1alpha1, kind: Stream, metadata: {name: counts}, spec: {shardCount: 1}}
---
apiVersion: leat.dev/v1alpha1
kind: AnalyticsApp
metadata: {name: counts}
spec:
  runtime: SQL
  sql:
    dialect: Flink
    code: |
      CREATE TABLE taps (ts TIMESTAMP(3), WATERMARK FOR ts AS ts) WITH ('connector' = 'kinesis', 'stream' = 'taps', 'format' = 'csv');
      CREATE TABLE counts (n BIGINT, m BIGINT) PARTITIONED BY (m, n) WITH ('connector' = 'kinesis', 'stream' = 'counts',
        'format' = 'csv', 'csv.field-delimiter' = ';', 'sink.partitioner-field-delimiter' = '/');
      INSERT INTO counts SELECT COUNT(*), MINUTE(window_start)
        FROM TABLE(TUMBLE(TABLE taps, DESCRIPTOR(ts), INTERVAL '1' MINUTE)) GROUP BY window_start, window_end;
";

#[tokio::test]
async fn events_that_are_written_in_order_to_four_shards_are_all_counted() {
    let directory = tempfile::tempdir().unwrap();
    let manifest = directory.path().join("counts.yaml");
    std::fs::write(&manifest, RESOURCES).unwrap();
    let start = Start::on(&directory.path().join("data")).with(&["-f", manifest.to_str().unwrap()]);
    let leat = Leat::start(&start).unwrap();
    let client = rust_sdk(&leat.endpoint());
    // The events of the last minute end the window before it in all shards.
    for minutes in [0..4, 4..6] {
        let seconds = minutes.flat_map(|minute| (0..60).map(move |second| (minute, second)));
        let records = seconds.map(|(minute, second)| {
            let data = Blob::new(format!("2026-03-01 09:{minute:02}:{second:02}"));
            PutRecordsRequestEntry::builder()
                .data(data)
                .partition_key(second.to_string())
                .build()
                .unwrap()
        });
        client
            .put_records()
            .stream_name("taps")
            .set_records(Some(records.collect()))
            .send()
            .await
            .unwrap();
    }
    let iterator =
        client.get_shard_iterator().stream_name("counts").shard_id("shardId-000000000000");
    let iterator = iterator
        .shard_iterator_type(ShardIteratorType::TrimHorizon)
        .send()
        .await
        .unwrap()
        .shard_iterator;
    let deadline = Instant::now() + Duration::from_secs(120);
    let records = loop {
        let records =
            client.get_records().set_shard_iterator(iterator.clone()).send().await.unwrap().records;
        if 5 <= records.len() {
            break records;
        }
        assert!(Instant::now() < deadline, "{records:?}\n{}", leat.log());
        tokio::time::sleep(Duration::from_millis(50)).await;
    };
    for (minute, record) in records.iter().enumerate() {
        assert_eq!(String::from_utf8_lossy(record.data.as_ref()), format!("60;{minute}"));
        assert_eq!(record.partition_key(), Some(&*format!("{minute}/60")));
    }
}

const TOTALS: &str = "
{apiVersion: leat.dev/v1alpha1, kind: Stream, metadata: {name: sales}, spec: {shardCount: 2}}
---
{apiVersion: leat.dev/v1alpha1, kind: Stream, metadata: {name: totals}, spec: {shardCount: 3}}
---
apiVersion: leat.dev/v1alpha1
kind: AnalyticsApp
metadata: {name: totals}
spec:
  runtime: SQL
  checkpointing: {intervalSeconds: 1, minPauseSeconds: 0}
  sql:
    dialect: Flink
    code: |
      CREATE TABLE sales (shop STRING, amount BIGINT)
        WITH ('connector' = 'kinesis', 'stream' = 'sales', 'format' = 'csv', 'scan.stream.initpos' = 'TRIM_HORIZON');
      CREATE TABLE totals (shop STRING, total BIGINT) WITH ('connector' = 'kinesis', 'stream' = 'totals', 'format' = 'debezium-json');
      INSERT INTO totals SELECT NULLIF(shop, 's0'), SUM(amount) FROM sales GROUP BY NULLIF(shop, 's0');
";

/// The row of each shop after all events. Each event must fit the row before it.
fn apply_events(events: &[String]) -> BTreeMap<String, Value> {
    let mut table = BTreeMap::new();
    for event in events {
        let event: Value = serde_json::from_str(event).unwrap();
        let before = match event["op"].as_str() {
            Some("c") => table.insert(event["after"]["shop"].to_string(), event["after"].clone()),
            _ => table.remove(&event["before"]["shop"].to_string()),
        };
        assert_eq!(before.unwrap_or_default(), event["before"], "{event}");
    }
    table
}

#[tokio::test(flavor = "multi_thread")]
async fn running_totals_are_right_after_kills() {
    let directory = tempfile::tempdir().unwrap();
    let manifest = directory.path().join("totals.yaml");
    std::fs::write(&manifest, TOTALS).unwrap();
    let start = Start::on(&directory.path().join("data")).with(&["-f", manifest.to_str().unwrap()]);
    let (mut random, mut totals) = (e2e::seeded_rng(5), BTreeMap::<String, i64>::new());
    for _ in 0..e2e::repetitions(3, 50) {
        let leat = Leat::start(&start).unwrap();
        let client = rust_sdk(&leat.endpoint());
        let end = Instant::now() + Duration::from_millis(random.random_range(100..1_500));
        while Instant::now() < end {
            let (shop, amount) =
                (format!("s{}", random.random_range(0..9)), random.random_range(1..100));
            let put = client.put_record().stream_name("sales").partition_key(amount.to_string());
            put.data(Blob::new(format!("{shop},{amount}"))).send().await.unwrap();
            *totals.entry(shop).or_default() += amount;
        }
        leat.kill();
    }
    wait_for_totals(&Leat::start(&start).unwrap(), totals).await;
}

/// With a backlog, the engine calculates each step while the results of the one before are delivered.
#[tokio::test(flavor = "multi_thread")]
async fn running_totals_are_right_after_kills_during_a_backlog() {
    let directory = tempfile::tempdir().unwrap();
    let start = |resources: &str| {
        let manifest = directory.path().join("totals.yaml");
        std::fs::write(&manifest, resources).unwrap();
        let start = Start::on(&directory.path().join("data"));
        Leat::start(&start.with(&["-f", manifest.to_str().unwrap()])).unwrap()
    };
    let (streams, _) = TOTALS.rsplit_once("---").unwrap();
    let (leat, mut totals) = (start(streams), BTreeMap::<String, i64>::new());
    let client = rust_sdk(&leat.endpoint());
    for batch in 0..100 {
        let sale = |amount: i64| {
            // Long names make many steps out of few records.
            let shop = format!("{:2000}", amount % 7).replace(' ', "x");
            *totals.entry(shop.clone()).or_default() += amount;
            let record = PutRecordsRequestEntry::builder().partition_key(amount.to_string());
            record.data(Blob::new(format!("{shop},{amount}"))).build().unwrap()
        };
        let sales = (1..=100).map(|at| 100 * batch + at).map(sale).collect();
        let put = client.put_records().stream_name("sales").set_records(Some(sales));
        assert_eq!(put.send().await.unwrap().failed_record_count, Some(0));
    }
    leat.kill();
    for _ in 0..2 {
        let leat = start(TOTALS);
        wait_for_metric(&leat, "records_total", 1_500).await;
        leat.kill();
    }
    wait_for_totals(&start(TOTALS), totals).await;
}

async fn wait_for_totals(leat: &Leat, totals: BTreeMap<String, i64>) {
    let row = |(shop, total): (String, i64)| {
        let shop = json!(Some(shop).filter(|shop| shop != "s0"));
        (shop.to_string(), json!({"shop": shop, "total": total}))
    };
    let want: BTreeMap<String, Value> = totals.into_iter().map(row).collect();
    let (client, deadline) =
        (rust_sdk(&leat.endpoint()), Instant::now() + Duration::from_secs(120));
    loop {
        let found = apply_events(&read_all(&client, "totals").await);
        if found == want {
            break;
        }
        assert!(Instant::now() < deadline, "{found:?} is not {want:?}\n{}", leat.log());
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}
