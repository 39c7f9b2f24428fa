//! The result of checking a client, which one gateway can pass to another.

use resource_catalog::SignalingChannel;
use serde::{Deserialize, Serialize};

use super::room::Member;

/// The permission of a client to connect to a channel.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChannelAccess {
    /// The ARN of the channel.
    pub(super) channel: String,
    pub(super) member: Member,
    /// How long the client's messages wait for an absent master.
    pub(super) message_ttl_seconds: u64,
}

impl ChannelAccess {
    pub(crate) fn of_viewer(arn: String, channel: &SignalingChannel, id: String) -> ChannelAccess {
        ChannelAccess::new(arn, channel, Member::Viewer(id))
    }

    pub(super) fn new(arn: String, channel: &SignalingChannel, member: Member) -> ChannelAccess {
        let message_ttl_seconds = channel.message_ttl_seconds;
        ChannelAccess { channel: arn, member, message_ttl_seconds }
    }

    /// The ARN of the channel.
    #[must_use]
    pub fn channel(&self) -> &str {
        &self.channel
    }
}
