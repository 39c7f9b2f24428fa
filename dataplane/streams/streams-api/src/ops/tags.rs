//! Shared by the operations on tags.

use aws_protocol::ApiError;
use aws_protocol::validate::Violations;
use aws_service::invalid_argument;
use model::limits::{TAG_KEY_CHARS_MAX, TAG_VALUE_CHARS_MAX, TAGS_MAX};
use serde::Serialize;

use crate::service::StreamsService;
use crate::target::{FoundResource, Tags};

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Tag {
    key: String,
    value: String,
}

impl Tag {
    pub(super) fn of((key, value): (&String, &String)) -> Tag {
        Tag { key: key.clone(), value: value.clone() }
    }
}

/// Checks the model's constraints on tags to add.
pub(super) fn check(checks: &mut Violations, tags: Option<&Tags>) {
    if let Some(tags) = tags {
        let (keys, values) = (1..=TAG_KEY_CHARS_MAX, 0..=TAG_VALUE_CHARS_MAX);
        checks.text_map("tags", tags, 1..=200, keys, values);
    }
}

/// Checks the model's constraints on the keys of tags to remove.
pub(super) fn check_keys(checks: &mut Violations, keys: Option<&[String]>) {
    if let Some(keys) = checks.required("tagKeys", keys) {
        checks.texts("tagKeys", keys, 1..=TAGS_MAX, 1..=TAG_KEY_CHARS_MAX);
    }
}

/// Checks the tags of a new resource.
pub(super) fn check_new(tags: &Tags) -> Result<(), ApiError> {
    const CHANGE: &str = "add tags";
    check_added(tags, CHANGE)?;
    check_count(tags.len(), CHANGE)
}

/// Adds tags to a resource, and replaces the values of existing keys.
pub(super) async fn add_to(
    service: &StreamsService,
    resource: &FoundResource,
    added: &Tags,
) -> Result<(), ApiError> {
    let change = format!("add tags to {}", resource.description(service.identity()));
    check_added(added, &change)?;
    service
        .change_tags_or_policy(resource, |found| {
            let before = found.tags.clone();
            found.tags.extend(added.clone());
            check_count(found.tags.len(), &change)?;
            Ok(*found.tags != before)
        })
        .await
}

/// Removes tags from a resource. Keys that it does not have are ignored.
pub(super) async fn remove_from(
    service: &StreamsService,
    resource: &FoundResource,
    keys: &[String],
) -> Result<(), ApiError> {
    // Tags of earlier versions can have characters that are no longer allowed.
    let unknown = keys.iter().filter(|key| !resource.tags().contains_key(*key));
    let change = format!("remove tags from {}", resource.description(service.identity()));
    check_characters(unknown, &change)?;
    service
        .change_tags_or_policy(resource, |found| {
            let before = found.tags.len();
            found.tags.retain(|key, _| !keys.contains(key));
            Ok(found.tags.len() != before)
        })
        .await
}

/// Checks the rules for new tags that are not in the service model: the allowed characters, and the reserved prefix
/// `aws:`. `change` describes the request in error messages.
fn check_added(tags: &Tags, change: &str) -> Result<(), ApiError> {
    check_characters(tags.iter().flat_map(|(key, value)| [key, value]), change)?;
    let is_reserved = |key: &String| key.get(..4).is_some_and(|s| s.eq_ignore_ascii_case("aws:"));
    if tags.keys().any(is_reserved) {
        return Err(invalid_argument(
            "Some tag keys in the request started with 'aws:'. System tags cannot be modified.",
        ));
    }
    Ok(())
}

fn check_characters<'a>(
    texts: impl Iterator<Item = &'a String>,
    change: &str,
) -> Result<(), ApiError> {
    let mut has_percent = false;
    for text in texts {
        // AWS has two checks. Only the first one accepts a percent sign. Leat also accepts colons.
        let is_space = |c: char| c.is_whitespace() && !c.is_control();
        let is_valid = |c: char| c.is_alphanumeric() || is_space(c) || "_.:/=+-@%".contains(c);
        if !text.chars().all(is_valid) {
            return Err(invalid_argument(
                "Some tags contain invalid characters. Valid characters: Unicode letters, digits, white space, _ . / = + - % @.",
            ));
        }
        has_percent |= text.contains('%');
    }
    match has_percent {
        false => Ok(()),
        true => Err(invalid_argument(format!(
            "Failed to {change} because some tags contained illegal characters. The allowed characters are Unicode letters, white-spaces, '_',',','/','=','+','-','@'."
        ))),
    }
}

fn check_count(count: usize, change: &str) -> Result<(), ApiError> {
    if count <= TAGS_MAX {
        return Ok(());
    }
    Err(invalid_argument(format!(
        "Failed to {change} because a resource cannot have more than {TAGS_MAX} tags."
    )))
}
