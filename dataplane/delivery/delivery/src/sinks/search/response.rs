//! Interprets the responses to bulk requests.
//!
//! Error codes are the same as in AWS: the HTTP status, or a name if there is no status.

use std::time::Duration;

use connectors::http::{Reply, TransferError};
use model::UnixMillis;
use serde::Deserialize;
use serde_json::Value;

use super::request::Operation;
use crate::destination::Failure;

/// Large enough for 5,000 documents with an error of 3 KiB each.
pub(super) const BODY_BYTES_MAX: usize = 16 << 20;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum BulkOutcome {
    /// The request was accepted, and each document has an outcome.
    Items(Vec<DocumentOutcome>),
    /// The request or its response was too large.
    TooLarge(Failure),
    /// No document was stored. All may be stored later, after this pause.
    Retry(Failure, Option<Duration>),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum DocumentOutcome {
    /// The document is stored.
    Done,
    /// The document may be stored later.
    Retry(Failure),
    /// The document will never be stored.
    Refused(Failure),
    /// The document may be stored with [`Operation::Create`].
    NeedsCreate,
    /// The document may be stored without an id.
    IdRefused(Failure),
}

#[derive(Deserialize)]
struct BulkResponse {
    items: Vec<Item>,
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Item {
    #[serde(alias = "create")]
    Index(Outcome),
    Delete(Outcome),
}

#[derive(Deserialize)]
struct Outcome {
    status: u16,
    #[serde(default)]
    error: Value,
}

pub(super) fn bulk_outcome(
    reply: &Reply,
    operation: Operation,
    sent: usize,
    now: UnixMillis,
) -> BulkOutcome {
    let failed = || Failure::new(reply.status.to_string(), &reply.text());
    match reply.status {
        200..=299 if reply.is_cut => {
            let message = format!("The reply to {sent} documents is larger than 16 MiB.");
            BulkOutcome::TooLarge(Failure::new("OS.ServiceException", &message))
        }
        200..=299 => match serde_json::from_slice::<BulkResponse>(&reply.body) {
            Ok(BulkResponse { items }) if items.len() == sent => {
                let outcome = |item| match item {
                    Item::Delete(Outcome { status: 404, .. }) => DocumentOutcome::Done,
                    Item::Index(it) | Item::Delete(it) => document_outcome(&it, operation),
                };
                BulkOutcome::Items(items.into_iter().map(outcome).collect())
            }
            Ok(BulkResponse { items }) => {
                let message = format!("The reply to {sent} documents has {} entries.", items.len());
                BulkOutcome::Retry(Failure::new("OS.ResponseEntryCountMismatch", &message), None)
            }
            Err(_) => BulkOutcome::Retry(Failure::new("OS.ServiceException", &reply.text()), None),
        },
        413 => BulkOutcome::TooLarge(failed()),
        // The cluster is busy, or the configuration is wrong. The records are not the cause.
        _ => BulkOutcome::Retry(failed(), reply.pause(now)),
    }
}

fn document_outcome(outcome: &Outcome, operation: Operation) -> DocumentOutcome {
    let failure = || Failure::new(outcome.status.to_string(), &outcome.error.to_string());
    match (outcome.status, operation) {
        (200..=299, _) => DocumentOutcome::Done,
        // An earlier attempt stored the document.
        (409, Operation::Create) => DocumentOutcome::Done,
        (409, Operation::Index) => DocumentOutcome::Retry(failure()),
        // The cause is the cluster, the index or the permissions, not the record. 404 means that the index is missing.
        (401 | 403 | 404 | 429 | 500.., _) => DocumentOutcome::Retry(failure()),
        (400, _) if is_caused_by_index(&outcome.error) => DocumentOutcome::Retry(failure()),
        (_, Operation::Index) if is_data_stream(&outcome.error) => DocumentOutcome::NeedsCreate,
        _ if refuses_ids(&outcome.error) => DocumentOutcome::IdRefused(failure()),
        _ => DocumentOutcome::Refused(failure()),
    }
}

/// True when an operator of the search engine can remove the cause: the cluster has its maximum number of shards, so that
/// the index cannot be created, or the index is closed, or an alias or an ingest pipeline is not complete.
fn is_caused_by_index(error: &Value) -> bool {
    match error["type"].as_str() {
        Some("validation_exception" | "index_closed_exception") => true,
        // These errors have no code of their own, only a text.
        Some("illegal_argument_exception") => {
            let reason = error["reason"].as_str().unwrap_or_default();
            reason.starts_with("no write index is defined for alias")
                || (reason.starts_with("pipeline with id") && reason.ends_with("does not exist"))
        }
        _ => false,
    }
}

/// True when the error means that the index is a data stream. This error has no code of its own, only this text.
fn is_data_stream(error: &Value) -> bool {
    let reason = error["reason"].as_str().unwrap_or_default();
    reason.contains("only write ops with an op_type of create are allowed in data streams")
}

/// True for the error of time series collections of OpenSearch Serverless.
fn refuses_ids(error: &Value) -> bool {
    error["reason"].as_str().is_some_and(|reason| reason.contains("Document ID is not supported"))
}

/// The failure of a request without a response. The cluster may store the documents later.
pub(super) fn failure(error: &TransferError) -> Failure {
    let code = match error {
        TransferError::Secret(_) => "MissingSecret",
        TransferError::Credentials(_) => "OS.AccessDenied",
        TransferError::Timeout => "OS.RequestTimeout",
        TransferError::Lost(_) => "OS.ConnectionReset",
        TransferError::Connect(_)
        | TransferError::ConnectTimeout
        | TransferError::Tls { .. }
        | TransferError::Authorities(_)
        | TransferError::Request(_) => "OS.ConnectionFailed",
    };
    Failure::new(code, &error.to_string())
}

#[cfg(test)]
mod tests;
