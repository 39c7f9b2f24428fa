//! DescribeSignalingChannel.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::shapes;
use aws_service::{Body, Permission, invalid_argument};
use resource_catalog::SignalingChannel;
use serde_json::{Value, json};

use super::{channels, check_request};
use crate::service::VideoService;
use crate::signaling::target::{ChannelTarget, channel_of_name};
use crate::target::Call;
use crate::texts::{ARN, NAME};

shapes! {
    Request {
        ChannelName: String, Never, NAME;
        ChannelARN: String, Never, ARN;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("get");

pub(crate) fn check(call: &Call<'_>) -> Result<(ChannelTarget, ()), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let target = match (&request.ChannelARN, &request.ChannelName) {
        (None, Some(name)) => channel_of_name(call.service.signaling()?, name)?,
        (None, None) => return Err(invalid_argument("ChannelName or ChannelARN is required.")),
        (arn, _) => channels::channel(call, arn.as_ref())?,
    };
    Ok((target, ()))
}

pub(crate) async fn run(
    service: &VideoService,
    channel: Arc<SignalingChannel>,
    (): (),
) -> Result<Body<Value>, ApiError> {
    Ok(Body(json!({"ChannelInfo": channels::describe(service, &channel)})))
}
