//! Interprets the responses of HTTP endpoints.

use std::time::Duration;

use connectors::http::{Reply, TransferError};
use model::UnixMillis;
use serde::Deserialize;
use serde_json::Value;

use crate::destination::Failure;

/// As in AWS, a longer response is invalid.
pub(super) const BODY_BYTES_MAX: usize = 1 << 20;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum RequestOutcome {
    Delivered,
    /// The endpoint will never accept the records.
    Refused(Failure),
    /// The endpoint may accept the records later, after this pause.
    Retry(Failure, Option<Duration>),
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct EndpointResponse {
    request_id: Option<String>,
    /// A number, or text as in one of AWS's examples.
    #[serde(default)]
    timestamp: Value,
}

pub(super) fn request_outcome(request_id: &str, reply: &Reply, now: UnixMillis) -> RequestOutcome {
    let received = || {
        let text = reply.text();
        let intro = "The following response was received from the endpoint destination.";
        Failure::new("HttpEndpoint.DestinationException", &format!("{intro} {text}"))
    };
    match reply.status {
        413 => RequestOutcome::Refused(received()),
        _ if reply.is_cut => {
            let message = "The response received from the endpoint is larger than 1 MiB.";
            RequestOutcome::Retry(Failure::new("HttpEndpoint.ResponseTooLarge", message), None)
        }
        200 => match violation(request_id, reply) {
            None => RequestOutcome::Delivered,
            Some(violation) => {
                let message = format!(
                    "The response received from the specified endpoint is invalid: {violation}. \
                     Raw response received: {}",
                    reply.text()
                );
                let code = "HttpEndpoint.InvalidResponseFromDestination";
                RequestOutcome::Retry(Failure::new(code, &message), None)
            }
        },
        _ => RequestOutcome::Retry(received(), reply.pause(now)),
    }
}

/// Returns how a response violates the protocol, if it does. Only a valid response proves that it comes from the
/// endpoint and not from a proxy.
fn violation(request_id: &str, reply: &Reply) -> Option<&'static str> {
    let media_type = reply.header("content-type").unwrap_or_default();
    let media_type = media_type.split(';').next().unwrap_or_default().trim();
    if !media_type.eq_ignore_ascii_case("application/json") {
        return Some("its Content-Type is not application/json");
    }
    if reply.headers.contains_key("content-encoding") {
        return Some("it has a Content-Encoding");
    }
    if !reply.headers.contains_key("content-length") {
        return Some("it has no Content-Length");
    }
    let response = serde_json::from_slice::<EndpointResponse>(&reply.body).ok();
    // serde would also accept an array.
    let is_object = reply.body.trim_ascii_start().starts_with(b"{");
    let Some(response) = response.filter(|_| is_object) else {
        return Some("it is not recognized as valid JSON");
    };
    match response.request_id {
        None => return Some("it has no requestId"),
        Some(id) if id != request_id => return Some("its requestId is not that of the request"),
        Some(_) => {}
    }
    let has_timestamp = response.timestamp.is_number() || response.timestamp.is_string();
    (!has_timestamp).then_some("it has no timestamp")
}

/// The failure of a request without a response. The endpoint may accept the records later.
pub(super) fn failure(error: &TransferError) -> Failure {
    let code = match error {
        TransferError::Secret(_) => "MissingSecret",
        TransferError::Timeout => "HttpEndpoint.RequestTimeout",
        TransferError::Lost(_) => "HttpEndpoint.ConnectionReset",
        TransferError::Tls { .. } | TransferError::Authorities(_) => {
            "HttpEndpoint.SSLHandshakeFailure"
        }
        TransferError::Connect(_)
        | TransferError::ConnectTimeout
        | TransferError::Request(_)
        | TransferError::Credentials(_) => "HttpEndpoint.ConnectionFailed",
    };
    Failure::new(code, &error.to_string())
}

#[cfg(test)]
mod tests;
