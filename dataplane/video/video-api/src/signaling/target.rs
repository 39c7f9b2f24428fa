//! The signaling channels that operations use, for authorization.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{Identity, Target, invalid_argument};
use model::StreamName;
use resource_catalog::SignalingChannel;

use super::state::{SIGNALING_CHANNEL, Signaling};

const RBAC_RESOURCE: &str = "signalingchannels";

/// The ARN of a channel. Like that of a video stream, it ends with the time of creation.
#[must_use]
pub fn arn(identity: &Identity, channel: &SignalingChannel) -> String {
    identity.arn("kinesisvideo", format_args!("channel/{}/{}", channel.name, channel.created.0))
}

/// An existing channel.
pub(crate) struct ChannelTarget {
    name: StreamName,
    channel: Option<Arc<SignalingChannel>>,
}

impl ChannelTarget {
    pub(crate) fn of_name(signaling: &Signaling, name: &str) -> Result<ChannelTarget, ApiError> {
        let name: StreamName =
            name.parse().map_err(|error| invalid_argument(format!("ChannelName: {error}")))?;
        Ok(ChannelTarget { channel: signaling.options.channels.get(&name), name })
    }

    pub(crate) fn of_arn(signaling: &Signaling, arn: &str) -> Result<ChannelTarget, ApiError> {
        let parse = || {
            let (_, resource) = arn.split_once(":channel/")?;
            let (name, created) = resource.split_once('/')?;
            Some((name.parse::<StreamName>().ok()?, created.parse::<u64>().ok()?))
        };
        let (name, created) = parse().ok_or_else(|| {
            invalid_argument(format!("{arn} is not the ARN of a signaling channel."))
        })?;
        let channel = signaling.options.channels.get(&name);
        Ok(ChannelTarget { channel: channel.filter(|it| it.created.0 == created), name })
    }

    pub(crate) fn exists(&self) -> bool {
        self.channel.is_some()
    }
}

impl Target for ChannelTarget {
    type Found = Arc<SignalingChannel>;

    fn arn(&self, identity: &Identity) -> String {
        match &self.channel {
            Some(channel) => arn(identity, channel),
            None => identity.arn("kinesisvideo", format_args!("channel/{}/*", self.name)),
        }
    }

    fn rbac_resource(&self) -> &'static str {
        RBAC_RESOURCE
    }

    fn name(&self) -> Option<&StreamName> {
        Some(&self.name)
    }

    fn found(self, identity: &Identity) -> Result<Arc<SignalingChannel>, ApiError> {
        self.channel.ok_or_else(|| SIGNALING_CHANNEL.not_found(&self.name, identity))
    }
}

/// A channel to create; `None` for all channels.
pub(crate) struct ChannelNames(pub(crate) Option<StreamName>);

impl Target for ChannelNames {
    type Found = Option<StreamName>;

    fn arn(&self, identity: &Identity) -> String {
        match &self.0 {
            Some(name) => identity.arn("kinesisvideo", format_args!("channel/{name}/*")),
            None => "*".to_owned(),
        }
    }

    fn rbac_resource(&self) -> &'static str {
        RBAC_RESOURCE
    }

    fn name(&self) -> Option<&StreamName> {
        self.0.as_ref()
    }

    fn found(self, _: &Identity) -> Result<Option<StreamName>, ApiError> {
        Ok(self.0)
    }
}
