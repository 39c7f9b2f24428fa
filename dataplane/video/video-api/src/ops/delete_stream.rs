//! DeleteStream. It also ends the playback sessions of the stream.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::shapes;
use aws_service::{Body, Permission};
use resource_catalog::VideoStream;
use serde_json::{Value, json};

use super::{check_request, check_version, reference};
use crate::errors::VIDEO_STREAM;
use crate::service::VideoService;
use crate::target::{Call, VideoTarget};
use crate::texts::{ARN, VERSION};

shapes! {
    Request {
        StreamARN: String, Always, ARN;
        CurrentVersion: String, Never, VERSION;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("delete");

pub(crate) fn check(call: &Call<'_>) -> Result<(VideoTarget, Request), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    Ok((reference(call, None, request.StreamARN.as_ref())?, request))
}

pub(crate) async fn run(
    service: &VideoService,
    stream: Arc<VideoStream>,
    request: Request,
) -> Result<Body<Value>, ApiError> {
    check_version(&stream, request.CurrentVersion.as_ref())?;
    let removed = service.catalog().remove(stream.name.clone(), stream.version).await;
    removed.map_err(|error| VIDEO_STREAM.not_changed(&error, service.identity()))?;
    service.options.store.forget(&stream).await;
    Ok(Body(json!({})))
}
