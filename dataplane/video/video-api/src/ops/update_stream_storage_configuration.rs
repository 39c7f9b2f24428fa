//! UpdateStreamStorageConfiguration. It sets `warmStorage.enabled` of the resource.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Nested, OneOf, shapes};
use aws_service::{Body, Permission, invalid_argument};
use resource_catalog::VideoStream;
use serde_json::{Value, json};

use super::{check_request, check_version, reference};
use crate::service::VideoService;
use crate::target::{Call, VideoTarget};
use crate::texts::{ARN, NAME, VERSION};

shapes! {
    Request {
        StreamName: String, Never, NAME;
        StreamARN: String, Never, ARN;
        CurrentVersion: String, Always, VERSION;
        StreamStorageConfiguration: Configuration, Always, Nested;
    }

    Configuration {
        DefaultStorageTier: String, Always, OneOf(&["HOT", "WARM"]);
    }
}

impl Configuration {
    pub(super) fn is_warm(&self) -> bool {
        self.DefaultStorageTier.as_deref() == Some("WARM")
    }
}

pub(super) fn no_bucket() -> ApiError {
    invalid_argument("The tier WARM needs a bucket: set spec.warmStorage of the VideoStream.")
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
    let is_warm = request.StreamStorageConfiguration.is_some_and(|it| it.is_warm());
    let update = |stream: &mut VideoStream| {
        check_version(stream, request.CurrentVersion.as_ref())?;
        match &mut stream.spec.warm_storage {
            Some(warm) => warm.enabled = Some(is_warm),
            None if is_warm => return Err(no_bucket()),
            None => {}
        }
        Ok(true)
    };
    service.change(&stream.name, update).await?;
    Ok(Body(json!({})))
}
