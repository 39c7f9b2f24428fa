//! ListTagsForResource.

use aws_protocol::ApiError;
use aws_protocol::shapes::shapes;
use aws_service::{Body, Permission};
use serde_json::{Value, json};

use super::check_request;
use super::tagged::{Tagged, TaggedTarget, tagged_target};
use crate::service::AnalyticsService;
use crate::target::Call;
use crate::texts::ARN;

shapes! {
    Request {
        ResourceARN: String, Always, ARN;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("get").on("tags");

pub(crate) fn check(call: &Call<'_>) -> Result<(TaggedTarget, ()), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    Ok((tagged_target(call, request.ResourceARN.as_ref())?, ()))
}

pub(crate) async fn run(
    _: &AnalyticsService,
    tagged: Tagged,
    (): (),
) -> Result<Body<Value>, ApiError> {
    let tags = tagged.tags().iter();
    let tags = tags.map(|(key, value)| json!({"Key": key, "Value": value}));
    Ok(Body(json!({"Tags": tags.collect::<Vec<Value>>()})))
}
