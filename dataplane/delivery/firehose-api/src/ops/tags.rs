//! Shared by the operations on tags.

use std::collections::BTreeMap;

use aws_protocol::ApiError;
use aws_protocol::shapes::shapes;

use crate::errors::{invalid_argument, limit_exceeded};
use crate::texts::{TAG_KEY, TAG_VALUE};

pub(crate) type Tags = BTreeMap<String, String>;

/// The most tags of a delivery stream, and of a request.
pub(super) const MAX: usize = 50;

shapes! {
    Tag {
        Key: String, Always, TAG_KEY;
        Value: String, Never, TAG_VALUE;
    }
}

/// Converts the tags of a request. A tag without a value gets an empty value.
pub(super) fn to_map(tags: &[Tag]) -> Result<Tags, ApiError> {
    let mut all = BTreeMap::new();
    for Tag { Key: key, Value: value } in tags {
        let key = key.clone().unwrap_or_default();
        if all.insert(key.clone(), value.clone().unwrap_or_default()).is_some() {
            return Err(invalid_argument(format!("Tag key {key} is given twice.")));
        }
    }
    Ok(all)
}

pub(super) fn check_count(count: usize) -> Result<(), ApiError> {
    if count <= MAX {
        return Ok(());
    }
    Err(limit_exceeded(format!("A Firehose can have at most {MAX} tags, not {count}.")))
}
