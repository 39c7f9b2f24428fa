//! TagResource. It adds tags and replaces the values of existing keys.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Counted, Nested, shapes};
use aws_service::{Body, Permission};
use serde_json::{Value, json};

use super::tagged::{Tagged, TaggedTarget, tagged_target};
use super::{check_request, tags};
use crate::service::AnalyticsService;
use crate::target::Call;
use crate::texts::ARN;

shapes! {
    Request {
        ResourceARN: String, Always, ARN;
        Tags: Vec<tags::Tag>, Always, Counted(1..=tags::REQUEST_MAX, Nested);
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update").on("tags");

pub(crate) fn check(call: &Call<'_>) -> Result<(TaggedTarget, tags::Tags), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let added = tags::to_map(request.Tags.as_deref().unwrap_or_default());
    Ok((tagged_target(call, request.ResourceARN.as_ref())?, added))
}

pub(crate) async fn run(
    service: &AnalyticsService,
    tagged: Tagged,
    added: tags::Tags,
) -> Result<Body<Value>, ApiError> {
    let change = |tags: &mut tags::Tags| {
        tags.extend(added.clone());
        tags::check_count(tags)
    };
    tagged.change_tags(service, &change).await?;
    Ok(Body(json!({})))
}
