//! The interface to the code that compares the content of records, for SearchRecords.

use std::collections::BTreeMap;

use aws_protocol::ApiError;
use model::{Offset, UnixMillis};
use serde::{Deserialize, Serialize};
use shard::OwnedRecord;

/// Searches records until it has this number of matches, or has taken its time. It blocks the thread.
pub type Search = fn(&[OwnedRecord], Conditions, usize) -> Result<Found, ApiError>;

/// A record must meet all that are set.
#[derive(Default, PartialEq, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct Conditions {
    pub partition_key: Option<String>,
    pub text: Option<String>,
    pub jq: Option<String>,
}

/// The result of a [`Search`].
#[derive(Default, Serialize, ts_rs::TS)]
#[serde(rename_all = "PascalCase")]
#[ts(optional_fields)]
pub struct Found {
    /// With the positions of the matching parts, if only some parts of an aggregated record match.
    #[serde(skip)]
    pub matches: BTreeMap<Offset, Option<Vec<usize>>>,
    /// The last record that was searched.
    #[serde(skip)]
    pub last: Option<(Offset, UnixMillis)>,
    pub searched_records: usize,
    /// It is unknown whether these match.
    pub failed_records: usize,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_error: Option<String>,
}
