//! TagResource. It adds tags and replaces the values of existing keys.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Counted, Nested, shapes};
use aws_service::{Body, Permission};
use serde_json::{Value, json};

use super::check_request;
use super::tagged::{Tagged, TaggedTarget, tagged_target};
use super::tags::{self, Tag, Tags};
use crate::service::VideoService;
use crate::target::Call;
use crate::texts::ARN;

shapes! {
    Request {
        ResourceARN: String, Always, ARN;
        Tags: Vec<Tag>, Always, Counted(1..=50, Nested);
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update").on("tags");

pub(crate) fn check(call: &Call<'_>) -> Result<(TaggedTarget, Tags), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let added = tags::to_map(request.Tags.as_deref().unwrap_or_default());
    tags::check(&added)?;
    Ok((tagged_target(call, request.ResourceARN.as_ref())?, added))
}

pub(crate) async fn run(
    service: &VideoService,
    resource: Tagged,
    added: Tags,
) -> Result<Body<Value>, ApiError> {
    let change = |tags: &mut Tags| {
        tags.extend(added.clone());
        tags::check(tags)
    };
    resource.change_tags(service, &change).await?;
    Ok(Body(json!({})))
}
