//! DescribeMediaStorageConfiguration. Leat does not store the media of signaling channels. AWS's viewer pages ask for it.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{Body, Permission};
use resource_catalog::SignalingChannel;
use serde_json::{Value, json};

use super::describe_signaling_channel;
use crate::service::VideoService;
use crate::signaling::target::ChannelTarget;
use crate::target::Call;

pub(crate) const PERMISSION: Permission = Permission::new("get");

pub(crate) fn check(call: &Call<'_>) -> Result<(ChannelTarget, ()), ApiError> {
    describe_signaling_channel::check(call)
}

pub(crate) async fn run(
    _: &VideoService,
    _: Arc<SignalingChannel>,
    (): (),
) -> Result<Body<Value>, ApiError> {
    Ok(Body(json!({"MediaStorageConfiguration": {"Status": "DISABLED"}})))
}
