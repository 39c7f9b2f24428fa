//! Interprets the responses of the event collector.
//!
//! The returned error codes are AWS's. The numbers in responses are Splunk's.

use std::collections::BTreeMap;
use std::time::Duration;

use connectors::http::{Reply, TransferError};
use model::UnixMillis;
use serde::Deserialize;

use crate::destination::Failure;

pub(super) const BODY_BYTES_MAX: usize = 1 << 20;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum PostOutcome {
    /// The collector has received the request and will acknowledge it under this id.
    Accepted(u64),
    /// The collector has received the request and will never acknowledge it.
    Unacknowledged(Failure),
    /// The request contains an invalid record.
    InvalidRecord(Failure),
    /// The collector may accept the request later, after this pause.
    Retry(Failure, Option<Duration>),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum AcknowledgmentPoll {
    /// The requests with these ids are indexed.
    Acknowledged(Vec<u64>),
    /// The state is unknown. Poll again.
    Unknown,
    /// The collector will never acknowledge the requests.
    Never(Failure),
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct CollectorResponse {
    code: Option<u64>,
    #[serde(rename = "ackId")]
    ack_id: Option<u64>,
    acks: Option<BTreeMap<String, bool>>,
}

impl CollectorResponse {
    fn of(reply: &Reply) -> CollectorResponse {
        serde_json::from_slice(&reply.body).unwrap_or_default()
    }
}

pub(super) fn post_outcome(reply: &Reply, is_event: bool, now: UnixMillis) -> PostOutcome {
    let response = CollectorResponse::of(reply);
    let again = |code| PostOutcome::Retry(Failure::new(code, &reply.text()), reply.pause(now));
    let invalid = |code| PostOutcome::InvalidRecord(Failure::new(code, &reply.text()));
    match (reply.status, response.code) {
        (200, Some(0)) => match response.ack_id {
            Some(ack_id) => PostOutcome::Accepted(ack_id),
            None => PostOutcome::Unacknowledged(disabled_ack(reply)),
        },
        (_, Some(14)) => PostOutcome::Unacknowledged(disabled_ack(reply)),
        (_, Some(1 | 22)) => again("Splunk.DisabledToken"),
        (_, Some(2 | 3 | 4 | 16 | 21)) | (401 | 403, _) => again("Splunk.InvalidToken"),
        // Splunk's errors: no data, invalid format, no event, blank event, invalid indexed fields.
        (_, Some(5 | 6 | 12 | 13 | 15)) => invalid("Splunk.InvalidDataFormat"),
        // An event may name its index. Otherwise the token selects the index, and the record is not the cause.
        (_, Some(7)) if is_event => invalid("Splunk.InvalidIndex"),
        (_, Some(7)) => again("Splunk.InvalidIndex"),
        // The load balancer has chosen another collector than for the previous request.
        (_, Some(10 | 11)) => again("Splunk.ProxyWithoutStickySessions"),
        (413, _) => invalid("Splunk.InvalidDataFormat"),
        (_, Some(9 | 18..=20 | 23 | 26 | 27)) | (429 | 503, _) => again("Splunk.IndexerBusy"),
        (300..=399 | 404 | 405, _) => again("Splunk.InvalidEndpoint"),
        _ => again("Splunk.ServerError"),
    }
}

pub(super) fn poll_outcome(reply: &Reply) -> AcknowledgmentPoll {
    let response = CollectorResponse::of(reply);
    let never = |code| AcknowledgmentPoll::Never(Failure::new(code, &reply.text()));
    match (reply.status, response.code, response.acks) {
        (200, _, Some(acks)) => {
            let acknowledged = acks.into_iter().filter(|(_, is_indexed)| *is_indexed);
            AcknowledgmentPoll::Acknowledged(
                acknowledged.filter_map(|(id, _)| id.parse().ok()).collect(),
            )
        }
        (_, Some(14), _) => AcknowledgmentPoll::Never(disabled_ack(reply)),
        (_, Some(10 | 11), _) => never("Splunk.ProxyWithoutStickySessions"),
        (_, Some(1 | 22), _) => never("Splunk.DisabledToken"),
        (401 | 403, _, _) | (_, Some(2 | 3 | 4 | 16 | 21), _) => never("Splunk.InvalidToken"),
        _ => AcknowledgmentPoll::Unknown,
    }
}

fn disabled_ack(reply: &Reply) -> Failure {
    let message = format!(
        "Indexer acknowledgement is disabled for the HEC token: enable it. The collector returned {}",
        reply.text()
    );
    Failure::new("Splunk.DisabledAck", &message)
}

pub(super) fn not_acknowledged() -> Failure {
    let message = "Did not receive an acknowledgement from HEC before the HEC acknowledgement \
                   timeout expired. The data may have been indexed nevertheless.";
    Failure::new("Splunk.AckTimeout", message)
}

pub(super) fn invalid_event() -> Failure {
    let message = "The record does not consist of JSON objects with a value in event.";
    Failure::new("Splunk.InvalidDataFormat", message)
}

/// The failure of a request without a response. The collector may accept the records later.
pub(super) fn failure(error: &TransferError) -> Failure {
    let code = match error {
        TransferError::Secret(_) => "MissingSecret",
        TransferError::ConnectTimeout | TransferError::Timeout => "Splunk.ConnectionTimeout",
        TransferError::Lost(_) => "Splunk.ConnectionClosed",
        TransferError::Tls { is_wrong_name: true, .. } => "Splunk.SSLUnverified",
        TransferError::Tls { .. } | TransferError::Authorities(_) => "Splunk.SSLHandshake",
        TransferError::Connect(_) | TransferError::Request(_) | TransferError::Credentials(_) => {
            "Splunk.InvalidEndpoint"
        }
    };
    Failure::new(code, &error.to_string())
}

#[cfg(test)]
mod tests;
