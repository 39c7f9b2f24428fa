//! CreateSignalingChannel.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Counted, Nested, OneOf, shapes};
use aws_service::{Body, Permission, ResourceTarget, invalid_argument};
use model::StreamName;
use resource_catalog::SignalingChannel;
use serde_json::{Value, json};

use super::channels::Configuration;
use super::check_request;
use super::tags::{self, Tag};
use crate::service::VideoService;
use crate::signaling::state::SIGNALING_CHANNEL;
use crate::signaling::target::{CHANNELS, arn};
use crate::target::Call;
use crate::texts::NAME;

shapes! {
    Request {
        ChannelName: String, Always, NAME;
        ChannelType: String, Never, OneOf(&["SINGLE_MASTER", "FULL_MESH"]);
        SingleMasterConfiguration: Configuration, Never, Nested;
        Tags: Vec<Tag>, Never, Counted(0..=50, Nested);
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("create");

pub(crate) fn check(call: &Call<'_>) -> Result<(ResourceTarget<StreamName>, Request), ApiError> {
    call.service.signaling()?;
    let request: Request = call.decode()?;
    check_request(&request)?;
    if request.ChannelType.as_deref() == Some("FULL_MESH") {
        return Err(invalid_argument("ChannelType FULL_MESH is not supported; use SINGLE_MASTER."));
    }
    tags::check(&tags::to_map(request.Tags.as_deref().unwrap_or_default()))?;
    let name = request.ChannelName.as_ref().and_then(|name| name.parse().ok());
    let name = name.ok_or_else(|| invalid_argument("ChannelName is not valid."))?;
    Ok((CHANNELS.creating(name), request))
}

pub(crate) async fn run(
    service: &VideoService,
    name: StreamName,
    request: Request,
) -> Result<Body<Value>, ApiError> {
    let ttl = request.SingleMasterConfiguration.and_then(|it| it.MessageTtlSeconds);
    let channel = SignalingChannel {
        name,
        version: 0,
        revision: 1,
        created: service.now(),
        message_ttl_seconds: ttl.unwrap_or(SignalingChannel::MESSAGE_TTL_SECONDS),
        tags: tags::to_map(&request.Tags.unwrap_or_default()),
    };
    let created = service.signaling()?.options.channels.create(channel).await;
    let created =
        created.map_err(|error| SIGNALING_CHANNEL.not_changed(&error, service.identity()))?;
    Ok(Body(json!({"ChannelARN": arn(service.identity(), &created)})))
}
