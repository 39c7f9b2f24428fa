//! Shared by the operations on tags.

use std::collections::BTreeMap;

use aws_protocol::shapes::shapes;
use aws_protocol::{ApiError, ErrorCode};

use crate::texts::{TAG_KEY, TAG_VALUE};

pub(crate) type Tags = BTreeMap<String, String>;

/// The most tags of an application or a snapshot. A request can have more.
const MAX: usize = 50;
pub(super) const REQUEST_MAX: usize = 200;

shapes! {
    Tag {
        Key: String, Always, TAG_KEY;
        Value: String, Never, TAG_VALUE;
    }
}

pub(super) fn to_map(tags: &[Tag]) -> Tags {
    let entry =
        |tag: &Tag| (tag.Key.clone().unwrap_or_default(), tag.Value.clone().unwrap_or_default());
    tags.iter().map(entry).collect()
}

pub(super) fn check_count(tags: &Tags) -> Result<(), ApiError> {
    if tags.len() <= MAX {
        return Ok(());
    }
    let message = format!("A resource can have at most {MAX} tags, not {}.", tags.len());
    Err(ApiError::new(ErrorCode::TooManyTagsException, message))
}
