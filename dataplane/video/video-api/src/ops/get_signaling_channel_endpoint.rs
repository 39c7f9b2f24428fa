//! GetSignalingChannelEndpoint. Masters and viewers get the same endpoints.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Counted, Nested, OneOf, shapes};
use aws_service::{Body, Permission, invalid_argument};
use resource_catalog::SignalingChannel;
use serde_json::{Value, json};

use super::{channels, check_request};
use crate::service::VideoService;
use crate::signaling::target::ChannelTarget;
use crate::target::Call;
use crate::texts::ARN;

shapes! {
    Request {
        ChannelARN: String, Always, ARN;
        SingleMasterChannelEndpointConfiguration: Endpoints, Never, Nested;
    }
    Endpoints {
        Protocols: Vec<String>, Never, Counted(1..=5, OneOf(&["WSS", "HTTPS", "WEBRTC"]));
        Role: String, Never, OneOf(&["MASTER", "VIEWER"]);
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("get");

pub(crate) fn check(call: &Call<'_>) -> Result<(ChannelTarget, Request), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    let endpoints = request.SingleMasterChannelEndpointConfiguration.as_ref();
    let mut protocols = endpoints.and_then(|it| it.Protocols.as_ref()).into_iter().flatten();
    if protocols.any(|protocol| protocol == "WEBRTC") {
        return Err(invalid_argument(
            "Protocol WEBRTC needs a channel that stores media, which Leat does not support.",
        ));
    }
    Ok((channels::channel(call, request.ChannelARN.as_ref())?, request))
}

pub(crate) async fn run(
    service: &VideoService,
    _: Arc<SignalingChannel>,
    request: Request,
) -> Result<Body<Value>, ApiError> {
    let wanted = request.SingleMasterChannelEndpointConfiguration;
    let protocols = wanted.and_then(|it| it.Protocols);
    let protocols = protocols.unwrap_or_else(|| vec!["WSS".to_owned(), "HTTPS".to_owned()]);
    let https = (service.options.endpoint)();
    let wss = https.replacen("http", "ws", 1);
    let endpoint = |protocol: &String| {
        let url = if protocol == "WSS" { &wss } else { &https };
        json!({"Protocol": protocol, "ResourceEndpoint": url})
    };
    let endpoints: Vec<Value> = protocols.iter().map(endpoint).collect();
    Ok(Body(json!({"ResourceEndpointList": endpoints})))
}
