//! UntagStream.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Counted, shapes};
use aws_service::{Body, Permission};
use resource_catalog::VideoStream;
use serde_json::{Value, json};

use super::{check_request, reference, tags};
use crate::service::VideoService;
use crate::target::{Call, VideoTarget};
use crate::texts::{ARN, NAME, TAG_KEY};

shapes! {
    Request {
        StreamName: String, Never, NAME;
        StreamARN: String, Never, ARN;
        TagKeyList: Vec<String>, Always, Counted(1..=50, &TAG_KEY);
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update").on("tags");

pub(crate) fn check(call: &Call<'_>) -> Result<(VideoTarget, Vec<String>), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let target = reference(call, request.StreamName.as_ref(), request.StreamARN.as_ref())?;
    Ok((target, request.TagKeyList.unwrap_or_default()))
}

pub(crate) async fn run(
    service: &VideoService,
    stream: Arc<VideoStream>,
    keys: Vec<String>,
) -> Result<Body<Value>, ApiError> {
    tags::remove(service, &stream.name, &keys).await?;
    Ok(Body(json!({})))
}
