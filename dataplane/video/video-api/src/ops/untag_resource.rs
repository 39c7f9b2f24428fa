//! UntagResource.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Counted, shapes};
use aws_service::{Body, Permission};
use serde_json::{Value, json};

use super::check_request;
use super::tagged::{Tagged, TaggedTarget, tagged_target};
use super::tags::Tags;
use crate::service::VideoService;
use crate::target::Call;
use crate::texts::{ARN, TAG_KEY};

shapes! {
    Request {
        ResourceARN: String, Always, ARN;
        TagKeyList: Vec<String>, Always, Counted(1..=50, &TAG_KEY);
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update").on("tags");

pub(crate) fn check(call: &Call<'_>) -> Result<(TaggedTarget, Vec<String>), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let target = tagged_target(call, request.ResourceARN.as_ref())?;
    Ok((target, request.TagKeyList.unwrap_or_default()))
}

pub(crate) async fn run(
    service: &VideoService,
    resource: Tagged,
    keys: Vec<String>,
) -> Result<Body<Value>, ApiError> {
    let change = |tags: &mut Tags| {
        tags.retain(|key, _| !keys.contains(key));
        Ok(())
    };
    resource.change_tags(service, &change).await?;
    Ok(Body(json!({})))
}
