//! GetIceServerConfig: credentials for the TURN server, if there is one.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{OneOf, shapes};
use aws_service::{Body, Permission};
use resource_catalog::SignalingChannel;
use serde_json::{Value, json};

use super::{channels, check_request};
use crate::service::VideoService;
use crate::signaling::target::ChannelTarget;
use crate::signaling::turn::VALID_FOR;
use crate::target::Call;
use crate::texts::{ARN, CLIENT_ID};

shapes! {
    Request {
        ChannelARN: String, Always, ARN;
        ClientId: String, Never, CLIENT_ID;
        Service: String, Never, OneOf(&["TURN"]);
        Username: String, Never, CLIENT_ID;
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
    _: Arc<SignalingChannel>,
    request: Request,
) -> Result<Body<Value>, ApiError> {
    let client = request.ClientId.or(request.Username).unwrap_or_else(|| "client".to_owned());
    let servers = service.signaling()?.options.turn.iter().map(|turn| {
        let (username, password) = turn.credentials(&client, service.now());
        json!({
            "Uris": turn.uris,
            "Username": username,
            "Password": password,
            "Ttl": VALID_FOR.as_secs(),
        })
    });
    Ok(Body(json!({"IceServerList": servers.collect::<Vec<Value>>()})))
}
