//! Interprets the responses to statements.

use connectors::http::Reply;
use model::UnixMillis;
use serde::Deserialize;
use serde_json::Value;

use super::statement::Column;
use crate::destination::Failure;
use crate::sinks::snowflake::error::TemporaryError;

pub(super) const BODY_BYTES_MAX: usize = 4 << 20;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum StatementOutcome {
    Done,
    /// No row was inserted, because at least one is invalid.
    InvalidRecord(Failure),
    /// The result is unknown, or no row was inserted. The rows may be inserted later.
    TemporaryError(TemporaryError),
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum StatementReply<T> {
    Value(T),
    /// The statement is still running. The result will be available at this path.
    Running(String),
    /// The session has expired.
    LoggedOut(TemporaryError),
    /// A row is invalid.
    BadData(Failure),
    Failed(TemporaryError),
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Body {
    success: bool,
    /// A text, or a number.
    code: Value,
    message: Option<String>,
    data: Value,
}

pub(super) fn logged_in(reply: &Reply, now: UnixMillis) -> StatementReply<String> {
    read(reply, now, |data| data["token"].as_str().map(str::to_owned))
}

pub(super) fn described(reply: &Reply, now: UnixMillis) -> StatementReply<Vec<Column>> {
    read(reply, now, |data| Vec::<Column>::deserialize(&data["rowtype"]).ok())
}

pub(super) fn inserted(reply: &Reply, now: UnixMillis) -> StatementReply<()> {
    read(reply, now, |_| Some(()))
}

fn read<T>(
    reply: &Reply,
    now: UnixMillis,
    of: impl FnOnce(&Value) -> Option<T>,
) -> StatementReply<T> {
    let failed = || StatementReply::Failed(TemporaryError::of(reply, now));
    let body = serde_json::from_slice::<Body>(&reply.body);
    let Ok(Body { success, code, message, data }) = body else {
        return match reply.status {
            401 => StatementReply::LoggedOut(TemporaryError::of(reply, now)),
            _ => failed(),
        };
    };
    let code = code.as_str().map_or_else(|| code.to_string(), str::to_owned);
    let message = message.unwrap_or_default();
    let failed_as = |name| Failure::new(name, &format!("{code}: {message}"));
    match code.parse() {
        // The result is on the same host, so only its path is accepted.
        Ok(333_333 | 333_334) => {
            match data["getResultUrl"].as_str().filter(|path| path.starts_with('/')) {
                Some(path) => StatementReply::Running(path.to_owned()),
                None => failed(),
            }
        }
        // Codes for a missing, invalid or expired session.
        Ok(390_103 | 390_104 | 390_108 | 390_111..=390_115) => {
            StatementReply::LoggedOut(TemporaryError {
                failure: failed_as("Snowflake.AccessDenied"),
                pause: None,
            })
        }
        _ if reply.status == 401 => StatementReply::LoggedOut(TemporaryError::of(reply, now)),
        // The code for a null in a column that does not accept it.
        Ok(100_072) => StatementReply::BadData(failed_as("Snowflake.MissingColumns")),
        Ok(100_069) => StatementReply::BadData(failed_as("Snowflake.InvalidInput")),
        Ok(100_000..=100_999) => StatementReply::BadData(failed_as("Snowflake.InvalidValue")),
        Ok(2_003 | 2_043) => StatementReply::Failed(TemporaryError {
            failure: failed_as("Snowflake.NotFound"),
            pause: None,
        }),
        Ok(3_001 | 390_000..=390_999 | 394_000..=394_999) => {
            StatementReply::Failed(TemporaryError {
                failure: failed_as("Snowflake.AccessDenied"),
                pause: None,
            })
        }
        _ if (200..=299).contains(&reply.status) && success => {
            of(&data).map_or_else(failed, StatementReply::Value)
        }
        Ok(1..) if (200..=299).contains(&reply.status) => StatementReply::Failed(TemporaryError {
            failure: failed_as("Snowflake.ServiceException"),
            pause: None,
        }),
        _ => failed(),
    }
}

#[cfg(test)]
mod tests;
