//! The signaling channels that operations use, for authorization.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{Identity, ResourceTarget, ResourceType, invalid_argument};
use model::{StreamName, UnixMillis};
use resource_catalog::SignalingChannel;

use super::state::{SIGNALING_CHANNEL, Signaling};

pub(crate) type ChannelTarget = ResourceTarget<Arc<SignalingChannel>>;

pub(crate) const CHANNELS: ResourceType = ResourceType {
    has_time_in_arn: true,
    ..ResourceType::new(SIGNALING_CHANNEL.0, "signalingchannels", "kinesisvideo", "channel")
};

/// The ARN of a channel. Like that of a video stream, it ends with the time of creation.
#[must_use]
pub fn arn(identity: &Identity, channel: &SignalingChannel) -> String {
    CHANNELS.arn(identity, format_args!("{}/{}", channel.name, channel.created.0))
}

pub(crate) fn channel_of_name(
    signaling: &Signaling,
    name: &str,
) -> Result<ChannelTarget, ApiError> {
    let name = name.parse().map_err(|error| invalid_argument(format!("ChannelName: {error}")))?;
    Ok(find(signaling, name, None))
}

pub(crate) fn channel_of_arn(signaling: &Signaling, arn: &str) -> Result<ChannelTarget, ApiError> {
    let parse = || {
        let (_, resource) = arn.split_once(":channel/")?;
        let (name, created) = resource.split_once('/')?;
        Some(find(signaling, name.parse().ok()?, Some(UnixMillis(created.parse().ok()?))))
    };
    parse().ok_or_else(|| invalid_argument(format!("{arn} is not the ARN of a signaling channel.")))
}

fn find(signaling: &Signaling, name: StreamName, created: Option<UnixMillis>) -> ChannelTarget {
    let channel = signaling.options.channels.get(&name);
    CHANNELS.existing(name, channel).created(|it| it.created, created)
}
