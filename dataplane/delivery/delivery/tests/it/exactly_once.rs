//! Each record is in exactly one object, even if the delivery is often killed and edited.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use rand::RngExt;
use resource_catalog::DeliveryStream;

use crate::fixture::{Fixture, UPLOAD_MAX, line};

/// The number of deliveries that are killed.
const KILLS: u32 = 16;
const RECORDS_PER_RUN: u32 = 150;
const DELIVERED_MAX: Duration = Duration::from_secs(300);

/// Two configurations take turns. `sizes_mib` are their object sizes.
async fn check(sizes_mib: [u32; 2], spec: &str) {
    let fixture = Fixture::new(2).await;
    // A new version of the delivery stream, as after an edit.
    let changed = |stream: &Arc<DeliveryStream>, version: u32| {
        Arc::new(DeliveryStream { destination_version: version.into(), ..(**stream).clone() })
    };
    // The windows of the first configuration last a second. The windows of the second end at once, or after a
    // few records because of the small memory budget. Therefore the second would shorten a window of the first
    // if the end of that window were not stored.
    let [slow, fast] = [(sizes_mib[0], 1), (sizes_mib[1], 0)].map(|(size, seconds)| {
        let buffering = format!(r#"{{"sizeMiB": {size}, "intervalSeconds": {seconds}}}"#);
        fixture.delivery_stream(&format!(r#""buffering": {buffering}, {spec}"#))
    });
    let (much, little) = (64 << 20, 0);
    *fixture.stores.failure_one_in.lock().unwrap() = 20;
    for run in 0..KILLS {
        let is_slow = run % 2 == 0;
        let (stream, memory) = if is_slow { (&slow, much) } else { (&fast, little) };
        let group = fixture.deliver(&changed(stream, 1 + run), memory);
        fixture.put(run * RECORDS_PER_RUN..(run + 1) * RECORDS_PER_RUN).await;
        let killed_after = if is_slow { 950 } else { 0 } + rand::rng().random_range(0..250);
        tokio::time::sleep(Duration::from_millis(killed_after)).await;
        drop(group);
    }
    *fixture.stores.failure_one_in.lock().unwrap() = 0;
    let group = fixture.deliver(&changed(&fast, 1 + KILLS), little);
    let count = KILLS * RECORDS_PER_RUN;
    let missing_and_repeated = || {
        let mut times = BTreeMap::new();
        for line in fixture.stores.lines("lake", "") {
            *times.entry(format!("{line}\n")).or_insert(0_u32) += 1;
        }
        let missing = (0..count).filter(|number| !times.contains_key(&line(*number))).count();
        (missing, times.values().map(|times| times - 1).sum::<u32>())
    };
    let all = async {
        while 0 < missing_and_repeated().0 {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    let _ = tokio::time::timeout(DELIVERED_MAX, all).await;
    group.stop(Duration::from_secs(20)).await;
    tokio::time::sleep(UPLOAD_MAX).await;
    let (missing, repeated) = missing_and_repeated();
    let objects = fixture.stores.keys("lake").len();
    let summary =
        format!("missing {missing}, repeated {repeated}, of {count} in {objects} objects");
    assert_eq!(missing, 0, "{summary}");
    assert!(repeated == 0 || sizes_mib[0] != sizes_mib[1], "{summary}");
    fixture.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn killed_deliveries_put_each_record_into_one_object_once() {
    check([1, 1], r#""destination": {"s3": {"bucket": "lake"}}"#).await;
}

/// After such an edit, the late upload of a killed delivery must not replace an object with other records.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn edits_of_the_object_size_lose_no_records() {
    check([1, 2], r#""destination": {"s3": {"bucket": "lake"}}"#).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn killed_deliveries_by_partition_put_each_record_into_one_object_once() {
    check(
        [1, 1],
        r#""processing": {"metadataExtraction": {"query": "{kind: .kind}"}},
            "dynamicPartitioning": {"enabled": true},
            "destination": {"s3": {"bucket": "lake",
                "prefix": "kind=!{partitionKeyFromQuery:kind}/",
                "errorOutputPrefix": "errors/!{firehose:error-output-type}/"}}"#,
    )
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn killed_deliveries_copy_each_record_into_one_object_once() {
    let spec = r#""destination": {"s3": {"bucket": "other"}}, "backup": {"mode": "AllRecords", "s3": {"bucket": "lake"}}"#;
    check([1, 1], spec).await;
}
