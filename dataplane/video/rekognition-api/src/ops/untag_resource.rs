//! UntagResource.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Counted, shapes};
use aws_service::{Body, Permission};
use serde_json::{Value, json};

use crate::service::{Call, RekognitionService};
use crate::shapes::Tags;
use crate::tags::{TAG_KEY, TaggedResource, TaggedTarget, tagged_target};

pub(super) const PERMISSION: Permission = Permission::new("update").on("tags");

shapes! {
    Input {
        TagKeys: Vec<String>, Always, Counted(0..=200, &TAG_KEY);
    }
}

pub(super) fn check(call: &Call<'_>) -> Result<(TaggedTarget, Vec<String>), ApiError> {
    Ok((tagged_target(call)?, call.checked::<Input>()?.TagKeys.unwrap_or_default()))
}

pub(super) async fn run(
    service: &RekognitionService,
    resource: TaggedResource,
    keys: Vec<String>,
) -> Result<Body<Value>, ApiError> {
    let remove = |tags: &mut Tags| {
        tags.retain(|key, _| !keys.contains(key));
        Ok(())
    };
    resource.change_tags(service, &remove).await.map(|()| Body(json!({})))
}
