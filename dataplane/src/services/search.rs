//! Compares the records that SearchRecords has read with its conditions.

use std::time::{Duration, Instant};

use aws_protocol::ApiError;
use aws_service::{internal, invalid_argument};
use processing::{RecordFilter, UserRecord, on_deep_stack, user_records};
use shard::OwnedRecord;
use streams_api::{Conditions, Found};

/// After this time, the next record is left to the next call.
const TIME_WANTED: Duration = Duration::from_millis(200);
/// After this time, the remaining parts of an aggregated record count as failed.
const TIME_MAX: Duration = Duration::from_secs(2);

/// See [`streams_api::Search`].
pub(super) fn search(
    records: &[OwnedRecord],
    Conditions { partition_key, text, jq }: Conditions,
    matches_max: usize,
) -> Result<Found, ApiError> {
    let filter = RecordFilter::new(partition_key, text, jq.as_deref());
    let filter = filter.map_err(|why| invalid_argument(format!("Jq: {why}")))?;
    let search = || {
        let (mut found, started) = (Found::default(), Instant::now());
        for record in records {
            compare(record, &filter, started, &mut found);
            if matches_max <= found.matches.len() || TIME_WANTED < started.elapsed() {
                break;
            }
        }
        found
    };
    match jq {
        Some(_) => on_deep_stack(search).map_err(|error| internal(&error)),
        None => Ok(search()),
    }
}

fn compare(record: &OwnedRecord, filter: &RecordFilter, started: Instant, found: &mut Found) {
    let parts = user_records(record.partition_key.clone(), record.data.clone());
    let mut matching = Vec::new();
    for (at, UserRecord { partition_key, data }) in parts.iter().enumerate() {
        let result = match at == 0 || started.elapsed() < TIME_MAX {
            true => filter.matches(partition_key, data, record.timestamp),
            false => Err("searching an aggregated record timed out".to_owned()),
        };
        match result {
            Ok(is_match) => matching.extend(is_match.then_some(at)),
            Err(error) => {
                found.failed_records += 1;
                found.last_error = Some(error);
            }
        }
    }
    if !matching.is_empty() {
        found.matches.insert(record.offset, (matching.len() < parts.len()).then_some(matching));
    }
    found.searched_records += parts.len();
    found.last = Some((record.offset, record.timestamp));
}
