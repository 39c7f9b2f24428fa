//! Shared by the operations on signaling channels.

use std::sync::Arc;

use aws_protocol::shapes::{Within, shapes};
use aws_protocol::{ApiError, ErrorCode};
use aws_service::invalid_argument;
use resource_catalog::SignalingChannel;
use serde_json::{Value, json};

use crate::service::VideoService;
use crate::signaling::target::{ChannelTarget, arn, channel_of_arn};
use crate::target::Call;

shapes! {
    Configuration {
        MessageTtlSeconds: u64, Never, Within(5..=120);
    }
}

/// The channel with this ARN.
pub(super) fn channel(call: &Call<'_>, arn: Option<&String>) -> Result<ChannelTarget, ApiError> {
    let arn = arn.ok_or_else(|| invalid_argument("ChannelARN is required."))?;
    channel_of_arn(call.service.signaling()?, arn)
}

pub(super) fn check_version(
    channel: &SignalingChannel,
    expected: Option<&String>,
) -> Result<(), ApiError> {
    let current = version(channel);
    match expected {
        Some(expected) if *expected != current => Err(ApiError::new(
            ErrorCode::VersionMismatchException,
            format!("The channel was changed: its current version is {current}."),
        )),
        _ => Ok(()),
    }
}

/// The version in the API has only letters and digits.
fn version(channel: &SignalingChannel) -> String {
    format!("v{:019}", channel.revision)
}

/// AWS's ChannelInfo.
pub(super) fn describe(service: &VideoService, channel: &Arc<SignalingChannel>) -> Value {
    json!({
        "ChannelName": channel.name.as_str(),
        "ChannelARN": arn(service.identity(), channel),
        "ChannelType": "SINGLE_MASTER",
        "ChannelStatus": "ACTIVE",
        "CreationTime": channel.created.0 as f64 / 1000.0,
        "SingleMasterConfiguration": {"MessageTtlSeconds": channel.message_ttl_seconds},
        "Version": version(channel),
    })
}
