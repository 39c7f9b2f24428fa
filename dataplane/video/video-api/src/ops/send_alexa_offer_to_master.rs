//! SendAlexaOfferToMaster: a viewer without a WebSocket connection sends its offer, and gets the answer of the master.

use std::sync::Arc;

use aws_protocol::shapes::{TextRule, shapes};
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Body, Permission};
use futures_util::StreamExt;
use resource_catalog::SignalingChannel;
use serde_json::{Value, json};

use super::{channels, check_request};
use crate::service::VideoService;
use crate::signaling::ChannelAccess;
use crate::signaling::target::{ChannelTarget, arn};
use crate::target::Call;
use crate::texts::{ARN, CLIENT_ID};

static PAYLOAD: TextRule = TextRule::like(1, 10_000, "[a-zA-Z0-9+/=]+");

shapes! {
    Request {
        ChannelARN: String, Always, ARN;
        SenderClientId: String, Always, CLIENT_ID;
        MessagePayload: String, Always, PAYLOAD;
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("get").on("connections");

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
    let access = ChannelAccess::of_viewer(
        arn(service.identity(), &channel),
        &channel,
        request.SenderClientId.unwrap_or_default(),
    );
    let offer = json!({"action": "SDP_OFFER", "messagePayload": request.MessagePayload});
    let answer = async {
        let connector = &service.signaling()?.options.connector;
        let mut messages = connector.send(access, offer.to_string()).await?;
        while let Some(text) = messages.next().await {
            let mut message: Value = serde_json::from_str(&text).unwrap_or_default();
            if message["messageType"] == "SDP_ANSWER" {
                return Ok(Some(message["messagePayload"].take()));
            }
        }
        Ok::<_, ApiError>(None)
    };
    let answer = tokio::select! {
        answer = answer => answer?,
        () = tokio::time::sleep(std::time::Duration::from_secs(channel.message_ttl_seconds)) => None,
        () = service.stopped() => None,
    };
    let silent = || {
        ApiError::new(
            ErrorCode::ResourceNotFoundException,
            "No master of the channel has answered.",
        )
    };
    Ok(Body(json!({"Answer": answer.ok_or_else(silent)?})))
}
