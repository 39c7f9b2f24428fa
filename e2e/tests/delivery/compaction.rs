//! Compaction: Leat merges many small objects into a few large ones.

use e2e::Leat;

use crate::{ALL_FLIGHTS, CREDENTIALS, Site, buckets, kills, s3};

/// A spec that writes an object for each shard, carrier and second. The closing brace of
/// `destination` is missing.
pub(crate) fn spec(more: &str, destination: &str) -> String {
    format!(
        "source: {{directPut: {{shardCount: 2}}}}
  buffering: {{sizeMiB: 1, intervalSeconds: 1}}
  compaction: {{ageSecondsMin: 0, intervalSeconds: 60, targetSizeMiB: 64}}
  processing: {{metadataExtraction: {{query: '{{carrier: .carrier}}'}}}}
  dynamicPartitioning: {{enabled: true}}
  {more}
  destination:
    {destination}, prefix: 'flights/!{{partitionKeyFromQuery:carrier}}/', errorOutputPrefix: errors/}}"
    )
}

/// Checks the objects that remain after the next start of Leat, which merges the last small ones:
/// at most 5 for each of the 16 carriers.
pub(crate) fn check_merged(site: &Site, reader: &str, bucket: &str) {
    let leat = Leat::start(&site.start(&[])).unwrap();
    let flights = crate::flights();
    let args = [flights.to_str().unwrap(), "-", reader, bucket, "flights/", "80"];
    site.python(&leat, "delivery/deliver_flights.py", &args);
    leat.stop().unwrap();
}

/// Kills Leat again and again while it merges objects, and checks that each start continues the
/// merge.
fn merge_and_kill(site: &Site, more: &str, reader: &str) {
    let s3 = format!("s3: {{bucket: lake, endpoint: S3, {CREDENTIALS}");
    kills::deliver(site, &spec(more, &s3), &[reader, "lake", "flights/"]);
    check_merged(site, reader, "lake");
}

#[test]
fn kills_neither_lose_nor_repeat_flights_while_objects_of_json_are_merged() {
    // With all flights, the objects of large carriers exceed the size for multipart uploads.
    merge_and_kill(&Site::with_flights_min(ALL_FLIGHTS), "", "json");
}

#[test]
fn kills_neither_lose_nor_repeat_flights_while_parquet_files_are_merged() {
    merge_and_kill(&Site::new(), &s3::columns("{parquet: {}}"), "parquet");
}

fn merge(site: &Site, to: &buckets::Emulator, compression: &str) {
    let destination = format!("{}, compression: {compression}", to.destination);
    site.deliver(&spec("", &destination), &["json", &to.bucket, "flights/"]);
    check_merged(site, "json", &to.bucket);
}

/// A site with enough time to write many more objects than may remain.
fn site() -> Site {
    Site { put_seconds: 12.0, ..Site::new() }
}

#[test]
fn objects_are_merged_in_google_cloud_storage() {
    let site = site();
    // Compressed, and so small enough: the emulator does not support multipart uploads.
    merge(&site, &buckets::google(&site), "GZIP");
}

#[test]
fn objects_are_merged_in_azure_blob_storage() {
    let site = site();
    merge(&site, &buckets::azure(&site), "UNCOMPRESSED");
}
