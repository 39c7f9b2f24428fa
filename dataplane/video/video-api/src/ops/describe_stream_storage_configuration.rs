//! DescribeStreamStorageConfiguration. The tier is WARM while `warmStorage` of the resource is enabled.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{Body, Permission};
use resource_catalog::VideoStream;
use serde_json::{Value, json};

use super::describe_stream;
use crate::service::VideoService;
use crate::target::{Call, VideoTarget, arn};

pub(crate) const PERMISSION: Permission = Permission::new("get");

pub(crate) fn check(call: &Call<'_>) -> Result<(VideoTarget, ()), ApiError> {
    describe_stream::check(call)
}

pub(crate) async fn run(
    service: &VideoService,
    stream: Arc<VideoStream>,
    (): (),
) -> Result<Body<Value>, ApiError> {
    Ok(Body(json!({
        "StreamName": stream.name.as_str(),
        "StreamARN": arn(service.identity(), &stream),
        "StreamStorageConfiguration": {"DefaultStorageTier": if stream.is_warm() { "WARM" } else { "HOT" }},
    })))
}
