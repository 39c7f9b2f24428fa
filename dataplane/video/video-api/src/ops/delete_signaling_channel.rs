//! DeleteSignalingChannel. It also disconnects the clients of the channel.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::shapes;
use aws_service::{Body, Permission};
use resource_catalog::SignalingChannel;
use serde_json::{Value, json};

use super::{channels, check_request};
use crate::service::VideoService;
use crate::signaling::state::SIGNALING_CHANNEL;
use crate::signaling::target::{ChannelTarget, arn};
use crate::target::Call;
use crate::texts::{ARN, VERSION};

shapes! {
    Request {
        ChannelARN: String, Always, ARN;
        CurrentVersion: String, Never, VERSION;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("delete");

pub(crate) fn check(call: &Call<'_>) -> Result<(ChannelTarget, Request), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    Ok((channels::channel(call, request.ChannelARN.as_ref())?, request))
}

pub(crate) async fn run(
    service: &VideoService,
    channel: Arc<SignalingChannel>,
    request: Request,
) -> Result<Body<Value>, ApiError> {
    channels::check_version(&channel, request.CurrentVersion.as_ref())?;
    let signaling = service.signaling()?;
    let removed = signaling.options.channels.remove(channel.name.clone(), channel.version).await;
    removed.map_err(|error| SIGNALING_CHANNEL.not_changed(&error, service.identity()))?;
    let deleted = arn(service.identity(), &channel);
    signaling.options.connector.rooms().retain(|channel| channel != deleted);
    Ok(Body(json!({})))
}
