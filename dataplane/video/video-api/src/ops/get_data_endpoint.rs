//! GetDataEndpoint. All operations have the same endpoint.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{OneOf, shapes};
use aws_service::{Body, Permission};
use resource_catalog::VideoStream;
use serde_json::{Value, json};

use super::{check_request, reference};
use crate::service::VideoService;
use crate::target::{Call, VideoTarget};
use crate::texts::{ARN, NAME};

const APIS: &[&str] = &[
    "PUT_MEDIA",
    "GET_MEDIA",
    "LIST_FRAGMENTS",
    "GET_MEDIA_FOR_FRAGMENT_LIST",
    "GET_HLS_STREAMING_SESSION_URL",
    "GET_DASH_STREAMING_SESSION_URL",
    "GET_CLIP",
    "GET_IMAGES",
];

shapes! {
    Request {
        StreamName: String, Never, NAME;
        StreamARN: String, Never, ARN;
        APIName: String, Always, OneOf(APIS);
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
    _: Arc<VideoStream>,
    (): (),
) -> Result<Body<Value>, ApiError> {
    Ok(Body(json!({"DataEndpoint": (service.options.endpoint)()})))
}
