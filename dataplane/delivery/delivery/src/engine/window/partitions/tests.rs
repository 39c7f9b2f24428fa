use connectors::testing::record;
use model::{Offset, ShardId};
use resources::delivery_stream::Objects;

use super::*;
use crate::testing::{PLAIN_OBJECTS, TestBucket, object_output};

const WINDOW: WindowId =
    WindowId { stream_uid: 7, settings_hash: 1, version: 1, shard: ShardId(0), start: Offset(0) };
const LIMITS: ObjectLimits = ObjectLimits { buffer_bytes: 6, partitions_max: Some(2) };

/// Pushes a record for each of these values of the key `k`, and compares the outcomes: full objects and error
/// codes.
fn check(objects: &Objects<'_>, values: &[&str], want: &[&str]) -> Partitions {
    let to = object_output(&TestBucket::default(), objects);
    let mut partitions = Partitions::default();
    let mut outcomes = Vec::new();
    for (value, offset) in values.iter().zip(0..) {
        let from_query = [("k".to_owned(), (*value).to_owned())].into();
        let keys = PartitionKeys { from_query, ..PartitionKeys::default() };
        let item = Item::from(record(offset, "abc"));
        let (full, accepted) = partitions.push(&to, LIMITS, WINDOW, &keys, &item).unwrap();
        let full = full.map(|object| format!("{} records", object.records));
        outcomes.push(match accepted {
            Ok(()) => full.unwrap_or_default(),
            Err((code, _)) => code.as_str().to_owned(),
        });
    }
    assert_eq!(outcomes, want);
    partitions
}

const BY_KEY: Objects<'_> = Objects {
    prefix: Some("!{partitionKeyFromQuery:k}/"),
    error_output_prefix: Some("errors/"),
    ..PLAIN_OBJECTS
};

#[test]
fn each_partition_fills_an_object_of_its_own() {
    let partitions =
        check(&BY_KEY, &["a", "b", "a", "b", "a"], &["", "", "2 records", "2 records", ""]);
    let bytes: Vec<usize> = partitions.series().map(ObjectSeries::source_bytes).collect();
    assert_eq!(bytes, [3, 0]);
}

#[test]
fn records_of_more_partitions_than_allowed_are_rejected() {
    check(
        &BY_KEY,
        &["a", "b", "c", "a"],
        &["", "", "DynamicPartitioning.ActivePartitionsLimitExceeded", "2 records"],
    );
}

#[test]
fn a_partition_without_a_valid_key_is_not_active() {
    let long = "x".repeat(2_000);
    let failed = "DynamicPartitioning.MetadataExtractionFailed";
    let partitions = check(&BY_KEY, &[&long, "a", &long, "b"], &[failed, "", failed, ""]);
    assert_eq!(partitions.series().count(), 2);
}
