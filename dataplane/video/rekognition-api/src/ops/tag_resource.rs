//! TagResource.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, shapes};
use aws_service::{Body, Permission};
use serde_json::{Value, json};

use crate::service::{Call, RekognitionService};
use crate::shapes::Tags;
use crate::tags::{TaggedResource, TaggedTarget, add_tags, tagged_target};

pub(super) const PERMISSION: Permission = Permission::new("update").on("tags");

shapes! {
    Input {
        Tags: Tags, Always, Anything;
    }
}

pub(super) fn check(call: &Call<'_>) -> Result<(TaggedTarget, Input), ApiError> {
    Ok((tagged_target(call)?, call.checked()?))
}

pub(super) async fn run(
    service: &RekognitionService,
    resource: TaggedResource,
    input: Input,
) -> Result<Body<Value>, ApiError> {
    resource
        .change_tags(service, &|tags| add_tags(tags, input.Tags.as_ref()))
        .await
        .map(|()| Body(json!({})))
}
