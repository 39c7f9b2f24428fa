//! Errors of Snowflake, for both methods.
//!
//! The error codes are AWS's if it has one for the error. The others have the same style.

use std::time::Duration;

use connectors::http::{Reply, TransferError};

use crate::destination::Failure;

/// An error after which the rows may be delivered later.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct TemporaryError {
    pub(super) failure: Failure,
    /// The pause that Snowflake asked for.
    pub(super) pause: Option<Duration>,
}

impl TemporaryError {
    pub(super) fn new(code: &'static str, message: &str) -> TemporaryError {
        TemporaryError { failure: Failure::new(code, message), pause: None }
    }

    /// An error that is not caused by rows.
    pub(super) fn of(reply: &Reply, now: model::UnixMillis) -> TemporaryError {
        let code = match reply.status {
            401 | 403 => "Snowflake.AccessDenied",
            404 | 410 => "Snowflake.NotFound",
            408 | 429 | 503 => "Snowflake.ServiceBusy",
            _ => "Snowflake.ServiceException",
        };
        TemporaryError { failure: Failure::new(code, &reply.text()), pause: reply.pause(now) }
    }
}

impl From<TransferError> for TemporaryError {
    fn from(error: TransferError) -> TemporaryError {
        let code = match error {
            TransferError::Secret(_) => "MissingSecret",
            TransferError::Credentials(_) => "Snowflake.InvalidPrivateKey",
            TransferError::Timeout | TransferError::ConnectTimeout => "Snowflake.RequestTimeout",
            TransferError::Lost(_) => "Snowflake.ConnectionReset",
            TransferError::Connect(_)
            | TransferError::Tls { .. }
            | TransferError::Authorities(_)
            | TransferError::Request(_) => "Snowflake.ConnectionFailed",
        };
        TemporaryError::new(code, &error.to_string())
    }
}
