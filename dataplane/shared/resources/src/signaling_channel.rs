//! `SignalingChannel`: a channel over which WebRTC clients find each other.

use kube_derive::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A channel over which a camera and its viewers find each other, before they send media directly to
/// each other.
#[derive(
    CustomResource, JsonSchema, Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize,
)]
#[kube(
    group = "leat.dev",
    version = "v1alpha1",
    kind = "SignalingChannel",
    namespaced,
    category = "leat",
    shortname = "schannel",
    doc = "A signaling channel for WebRTC clients.",
    printcolumn = r#"{"name": "Message TTL", "type": "integer",
        "jsonPath": ".spec.messageTtlSeconds"}"#,
    printcolumn = r#"{"name": "Age", "type": "date",
        "jsonPath": ".metadata.creationTimestamp"}"#,
    crates(kube_core = "::kube_core")
)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SignalingChannelSpec {
    /// How long messages wait for a master that is not connected, in seconds. 60 when not set.
    #[schemars(range(min = 5, max = 120))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub message_ttl_seconds: Option<u32>,
}
