//! JoinStorageSession and JoinStorageSessionAsViewer, which need a media server for WebRTC. Leat has none.

use std::sync::Arc;

use aws_protocol::shapes::shapes;
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Body, Permission};
use resource_catalog::SignalingChannel;
use serde_json::Value;

use super::{channels, check_request};
use crate::service::VideoService;
use crate::signaling::target::ChannelTarget;
use crate::target::Call;
use crate::texts::ARN;

shapes! {
    Request {
        channelArn: String, Always, ARN;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("get").on("connections");

pub(crate) fn check(call: &Call<'_>) -> Result<(ChannelTarget, ()), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    Ok((channels::channel(call, request.channelArn.as_ref())?, ()))
}

pub(crate) async fn run(
    _: &VideoService,
    _: Arc<SignalingChannel>,
    (): (),
) -> Result<Body<Value>, ApiError> {
    Err(unsupported())
}

pub(super) fn unsupported() -> ApiError {
    let message = "Leat does not store the media of signaling channels. Send the media to a video stream with PutMedia as well.";
    ApiError::new(ErrorCode::UnsupportedOperationException, message)
}
