//! The messages of clients, and those that they receive: JSON texts.
//!
//! AWS's library for C writes member names with a capital first letter, and the others with a small one.

use aws_protocol::{ApiError, ErrorCode};
use aws_service::invalid_argument;
use serde::Deserialize;
use serde_json::json;

use crate::texts::is_client_id;

/// The texts that clients exchange.
const ACTIONS: [&str; 3] = ["SDP_OFFER", "SDP_ANSWER", "ICE_CANDIDATE"];

/// A message of a client.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct ClientMessage {
    #[serde(alias = "Action")]
    action: String,
    /// JSON in base64, which Leat does not read.
    #[serde(alias = "MessagePayload")]
    message_payload: String,
    /// Only from the master. Viewers can send an empty one.
    #[serde(alias = "RecipientClientId")]
    pub(super) recipient_client_id: Option<String>,
    /// With it, the client wants to know if the message was not delivered.
    #[serde(alias = "CorrelationId")]
    correlation_id: Option<String>,
}

impl ClientMessage {
    /// Some libraries send an empty one instead of none.
    pub(super) fn correlation_id(&self) -> Option<&str> {
        self.correlation_id.as_deref().filter(|id| !id.is_empty())
    }

    pub(super) fn check(&self) -> Result<(), ApiError> {
        if !ACTIONS.contains(&self.action.as_str()) {
            return Err(invalid_argument(format!("action must be one of {}.", ACTIONS.join(", "))));
        }
        if self.message_payload.is_empty() {
            return Err(invalid_argument("messagePayload is required."));
        }
        if self.correlation_id().is_some_and(|id| !is_client_id(id)) {
            return Err(invalid_argument(
                "correlationId must have 1 to 256 letters, digits, '_', '.' and '-'.",
            ));
        }
        Ok(())
    }

    /// The text for the recipient. `sender` is the id of a viewer.
    pub(super) fn forwarded(&self, sender: Option<&str>) -> String {
        let mut text = json!({"messageType": self.action, "messagePayload": self.message_payload});
        if let Some(sender) = sender {
            text["senderClientId"] = json!(sender);
        }
        text.to_string()
    }
}

/// Tells a client that its message was not delivered. It has no payload: AWS's library for C does not accept an empty one.
pub(super) fn failure(correlation_id: &str, error: &ApiError) -> String {
    let status = match error.code {
        ErrorCode::ResourceNotFoundException => "404",
        _ => "400",
    };
    let status = json!({
        "correlationId": correlation_id,
        "success": false,
        "errorType": error.code.name(),
        "statusCode": status,
        "description": error.message,
    });
    json!({"messageType": "STATUS_RESPONSE", "statusResponse": status}).to_string()
}

/// Asks a client to connect again.
pub(super) fn go_away() -> String {
    json!({"messageType": "GO_AWAY"}).to_string()
}
