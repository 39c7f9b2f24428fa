//! Shared by the operations with tags.

use std::collections::BTreeMap;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Mapping, shapes};

use crate::service::{Call, MappingTarget, invalid};

/// The text before the UUID in the ARN of a mapping.
pub(crate) const ARN_PREFIX: &str = "event-source-mapping:";
const TAGS_MAX: usize = 50;
const KEY_CHARS_MAX: usize = 128;

shapes! {
    TagMap {
        Tags: BTreeMap<String, String>, Never, Mapping(0..=256);
    }
}

impl TagMap {
    pub(crate) fn add_to(&self, tags: &mut BTreeMap<String, String>) -> Result<(), ApiError> {
        tags.extend(self.Tags.clone().unwrap_or_default());
        if TAGS_MAX < tags.len()
            || !tags.keys().all(|key| (1..=KEY_CHARS_MAX).contains(&key.chars().count()))
        {
            return Err(invalid(format!(
                "A mapping has at most {TAGS_MAX} tags, with keys of 1 to {KEY_CHARS_MAX} characters."
            )));
        }
        Ok(())
    }
}

/// The mapping whose ARN is in the path.
pub(crate) fn target(call: &Call<'_>) -> Result<MappingTarget, ApiError> {
    let parts = call.parameter("Resource").and_then(|arn| arn.split_once(ARN_PREFIX));
    let (_, uuid) = parts.ok_or_else(|| {
        invalid("Resource must be the ARN of an event source mapping. Leat hosts no functions.")
    })?;
    call.service.target(Some(uuid))
}
