//! DescribeStream.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::shapes;
use aws_service::{Body, Permission};
use resource_catalog::VideoStream;
use serde_json::{Value, json};

use super::{check_request, describe, reference};
use crate::service::VideoService;
use crate::target::{Call, VideoTarget};
use crate::texts::{ARN, NAME};

shapes! {
    Request {
        StreamName: String, Never, NAME;
        StreamARN: String, Never, ARN;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("get");

pub(crate) fn check(call: &Call<'_>) -> Result<(VideoTarget, ()), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    Ok((reference(call, request.StreamName.as_ref(), request.StreamARN.as_ref())?, ()))
}

pub(crate) async fn run(
    service: &VideoService,
    stream: Arc<VideoStream>,
    (): (),
) -> Result<Body<Value>, ApiError> {
    Ok(Body(json!({"StreamInfo": describe(service, &stream)})))
}
