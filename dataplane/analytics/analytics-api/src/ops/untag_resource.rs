//! UntagResource.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Counted, shapes};
use aws_service::{Body, Permission};
use serde_json::{Value, json};

use super::tagged::{Tagged, TaggedTarget, tagged_target};
use super::{check_request, tags};
use crate::service::AnalyticsService;
use crate::target::Call;
use crate::texts::{ARN, TAG_KEY};

shapes! {
    Request {
        ResourceARN: String, Always, ARN;
        TagKeys: Vec<String>, Always, Counted(1..=tags::REQUEST_MAX, &TAG_KEY);
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update").on("tags");

pub(crate) fn check(call: &Call<'_>) -> Result<(TaggedTarget, Vec<String>), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    Ok((tagged_target(call, request.ResourceARN.as_ref())?, request.TagKeys.unwrap_or_default()))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    tagged: Tagged,
    removed: Vec<String>,
) -> Result<Body<Value>, ApiError> {
    let change = |tags: &mut tags::Tags| {
        tags.retain(|key, _| !removed.contains(key));
        Ok(())
    };
    tagged.change_tags(service, &change).await?;
    Ok(Body(json!({})))
}
