//! ListTagsForResource. A stream has at most 50 tags, so one page has them all.

use aws_protocol::ApiError;
use aws_protocol::shapes::shapes;
use aws_service::{Body, Permission};
use serde_json::{Value, json};

use super::check_request;
use super::tagged::{Tagged, TaggedTarget, tagged_target};
use crate::service::VideoService;
use crate::target::Call;
use crate::texts::{ARN, TOKEN};

shapes! {
    Request {
        ResourceARN: String, Always, ARN;
        NextToken: String, Never, TOKEN;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("get").on("tags");

pub(crate) fn check(call: &Call<'_>) -> Result<(TaggedTarget, ()), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    Ok((tagged_target(call, request.ResourceARN.as_ref())?, ()))
}

pub(crate) async fn run(
    _: &VideoService,
    resource: Tagged,
    (): (),
) -> Result<Body<Value>, ApiError> {
    Ok(Body(json!({"Tags": resource.tags()})))
}
