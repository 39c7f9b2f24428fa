//! UpdateMediaStorageConfiguration. Leat does not store the media of signaling channels, so only DISABLED is accepted.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Nested, OneOf, shapes};
use aws_service::{Body, Permission};
use resource_catalog::SignalingChannel;
use serde_json::{Value, json};

use super::{channels, check_request, join_storage_session};
use crate::service::VideoService;
use crate::signaling::target::ChannelTarget;
use crate::target::Call;
use crate::texts::ARN;

shapes! {
    Request {
        ChannelARN: String, Always, ARN;
        MediaStorageConfiguration: Configuration, Always, Nested;
    }

    Configuration {
        Status: String, Always, OneOf(&["ENABLED", "DISABLED"]);
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(call: &Call<'_>) -> Result<(ChannelTarget, Request), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    Ok((channels::channel(call, request.ChannelARN.as_ref())?, request))
}

pub(crate) async fn run(
    _: &VideoService,
    _: Arc<SignalingChannel>,
    request: Request,
) -> Result<Body<Value>, ApiError> {
    match request.MediaStorageConfiguration.and_then(|it| it.Status).as_deref() {
        Some("DISABLED") => Ok(Body(json!({}))),
        _ => Err(join_storage_session::unsupported()),
    }
}
