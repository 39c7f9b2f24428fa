//! Receivers of notifications.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::pods::{ClientTls, SecretRef, StreamRef};

/// Receivers of notifications about detections and tagged fragments.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "has(self.stream) || has(self.webhook)",
    "message": "set stream, webhook or both"
}]))]
pub struct Notifications {
    /// A Stream in the same namespace. It gets a record for each notification.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stream: Option<StreamRef>,

    /// A service. It gets a POST request for each notification.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub webhook: Option<Webhook>,

    /// True to send notifications about tagged fragments. true when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tagged_fragments: Option<bool>,
}

/// A service that receives notifications.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Webhook {
    /// The URL of the service.
    #[schemars(length(max = 1000), extend("pattern" = "^https?://"))]
    pub url: String,

    /// The Secret entry with the bearer token for the requests. None when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub token_ref: Option<SecretRef>,

    /// How the server's certificate is verified.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tls: Option<ClientTls>,
}
