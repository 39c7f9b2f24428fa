//! Shared by the operations on tags.

use std::collections::BTreeMap;

use aws_protocol::shapes::shapes;
use aws_protocol::{ApiError, ErrorCode};
use aws_service::invalid_argument;
use model::StreamName;
use resource_catalog::VideoStream;

use crate::service::VideoService;
use crate::texts::{TAG_KEY, TAG_VALUE};

pub(crate) type Tags = BTreeMap<String, String>;

const TAGS_MAX: usize = 50;

shapes! {
    Tag {
        Key: String, Always, TAG_KEY;
        Value: String, Always, TAG_VALUE;
    }
}

pub(super) fn to_map(tags: &[Tag]) -> Tags {
    let entry =
        |tag: &Tag| (tag.Key.clone().unwrap_or_default(), tag.Value.clone().unwrap_or_default());
    tags.iter().map(entry).collect()
}

/// Checks the number and the lengths of tags.
pub(super) fn check(tags: &Tags) -> Result<(), ApiError> {
    if TAGS_MAX < tags.len() {
        let message = format!("A video stream can have at most {TAGS_MAX} tags.");
        return Err(ApiError::new(ErrorCode::TagsPerResourceExceededLimitException, message));
    }
    let is_valid = |(key, value): (&String, &String)| {
        (1..=128).contains(&key.chars().count()) && value.chars().count() <= 256
    };
    match tags.iter().all(is_valid) {
        true => Ok(()),
        false => {
            Err(invalid_argument("The key of a tag has 1 to 128 characters, its value 0 to 256."))
        }
    }
}

pub(super) async fn add(
    service: &VideoService,
    name: &StreamName,
    added: &Tags,
) -> Result<(), ApiError> {
    let change = |stream: &mut VideoStream| {
        stream.tags.extend(added.clone());
        check(&stream.tags)?;
        Ok(true)
    };
    service.change_without_version(name, change).await.map(drop)
}

pub(super) async fn remove(
    service: &VideoService,
    name: &StreamName,
    keys: &[String],
) -> Result<(), ApiError> {
    let change = |stream: &mut VideoStream| {
        stream.tags.retain(|key, _| !keys.contains(key));
        Ok(true)
    };
    service.change_without_version(name, change).await.map(drop)
}
