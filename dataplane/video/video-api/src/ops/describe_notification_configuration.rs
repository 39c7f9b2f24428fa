//! DescribeNotificationConfiguration. It returns `notifications` of the resource: its Stream, or else its webhook.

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
    service: &VideoService,
    stream: Arc<VideoStream>,
    (): (),
) -> Result<Body<Value>, ApiError> {
    let Some(notifications) = &stream.spec.notifications else { return Ok(Body(json!({}))) };
    let arn = |name: &str| service.identity().arn("kinesis", format_args!("stream/{name}"));
    let uri = notifications.stream.as_ref().map(|it| arn(&it.name));
    let uri = uri.or_else(|| notifications.webhook.as_ref().map(|it| it.url.clone()));
    let status = if notifications.tagged_fragments == Some(false) { "DISABLED" } else { "ENABLED" };
    Ok(Body(
        json!({"NotificationConfiguration": {"Status": status, "DestinationConfig": {"Uri": uri}}}),
    ))
}
