//! UpdateSignalingChannel. Connected clients keep the settings with which they connected.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Nested, shapes};
use aws_service::{Body, Permission};
use resource_catalog::SignalingChannel;
use serde_json::{Value, json};

use super::channels::{self, Configuration};
use super::check_request;
use crate::service::VideoService;
use crate::signaling::target::ChannelTarget;
use crate::target::Call;
use crate::texts::{ARN, VERSION};

shapes! {
    Request {
        ChannelARN: String, Always, ARN;
        CurrentVersion: String, Always, VERSION;
        SingleMasterConfiguration: Configuration, Never, Nested;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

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
    let ttl = request.SingleMasterConfiguration.and_then(|it| it.MessageTtlSeconds);
    let update = |channel: &mut SignalingChannel| {
        channels::check_version(channel, request.CurrentVersion.as_ref())?;
        channel.message_ttl_seconds = ttl.unwrap_or(channel.message_ttl_seconds);
        channel.revision += 1;
        Ok(true)
    };
    let signaling = service.signaling()?;
    let (catalog, identity) = (&*signaling.options.channels, service.identity());
    signaling.changes.change(catalog, identity, &channel.name, update).await?;
    Ok(Body(json!({})))
}
