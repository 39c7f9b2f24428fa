//! ListTagsForResource.

use aws_protocol::ApiError;
use aws_service::{Body, Permission};
use serde_json::{Value, json};

use crate::service::{Call, RekognitionService};
use crate::tags::{TaggedResource, TaggedTarget, tagged_target};

pub(super) const PERMISSION: Permission = Permission::new("get").on("tags");

pub(super) fn check(call: &Call<'_>) -> Result<(TaggedTarget, ()), ApiError> {
    Ok((tagged_target(call)?, ()))
}

pub(super) async fn run(
    _: &RekognitionService,
    resource: TaggedResource,
    (): (),
) -> Result<Body<Value>, ApiError> {
    Ok(Body(json!({"Tags": resource.tags()})))
}
