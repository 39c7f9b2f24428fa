//! UpdateStream.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::shapes;
use aws_service::{Body, Permission};
use resource_catalog::VideoStream;
use serde_json::{Value, json};

use super::{check_request, check_version, reference};
use crate::service::VideoService;
use crate::target::{Call, VideoTarget};
use crate::texts::{ARN, DEVICE_NAME, MEDIA_TYPE, NAME, VERSION};

shapes! {
    Request {
        StreamName: String, Never, NAME;
        StreamARN: String, Never, ARN;
        CurrentVersion: String, Always, VERSION;
        DeviceName: String, Never, DEVICE_NAME;
        MediaType: String, Never, MEDIA_TYPE;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(call: &Call<'_>) -> Result<(VideoTarget, Request), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    Ok((reference(call, request.StreamName.as_ref(), request.StreamARN.as_ref())?, request))
}

pub(crate) async fn run(
    service: &VideoService,
    stream: Arc<VideoStream>,
    request: Request,
) -> Result<Body<Value>, ApiError> {
    let update = |stream: &mut VideoStream| {
        check_version(stream, request.CurrentVersion.as_ref())?;
        if request.DeviceName.is_some() {
            stream.device_name.clone_from(&request.DeviceName);
        }
        if request.MediaType.is_some() {
            stream.spec.media_type.clone_from(&request.MediaType);
        }
        Ok(true)
    };
    service.change(&stream.name, update).await?;
    Ok(Body(json!({})))
}
