//! DescribeMappedResourceConfiguration. No signaling channel stores its media in a video stream.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{Body, Permission};
use resource_catalog::VideoStream;
use serde_json::{Value, json};

use super::describe_stream;
use crate::service::VideoService;
use crate::target::{Call, VideoTarget};

pub(crate) const PERMISSION: Permission = Permission::new("get");

pub(crate) fn check(call: &Call<'_>) -> Result<(VideoTarget, ()), ApiError> {
    describe_stream::check(call)
}

pub(crate) async fn run(
    _: &VideoService,
    _: Arc<VideoStream>,
    (): (),
) -> Result<Body<Value>, ApiError> {
    Ok(Body(json!({"MappedResourceConfigurationList": []})))
}
