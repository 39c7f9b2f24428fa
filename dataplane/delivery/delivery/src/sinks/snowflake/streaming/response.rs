//! Interprets the responses of Snowpipe Streaming.

use std::collections::BTreeMap;

use connectors::http::Reply;
use model::UnixMillis;
use serde::Deserialize;
use serde_json::Value;

use crate::destination::Failure;
use crate::sinks::snowflake::error::TemporaryError;

pub(super) const BODY_BYTES_MAX: usize = 1 << 20;
/// Longer than any token or host name.
const TEXT_BYTES_MAX: usize = 16 << 10;
/// Parts of error codes after which the channel has to be opened again, as in STALE_CONTINUATION_TOKEN_SEQUENCER
/// and ERR_CHANNEL_HAS_UNCOMMITTED_DATA.
const CHANNEL_CODES: [&str; 4] = ["CHANNEL", "TOKEN", "SEQUENCER", "STALE_PIPE_CACHE"];
/// Parts of error codes whose cause is not in the rows: a missing table or permission, or an overload.
const TEMPORARY_CODES: [&str; 6] = [
    "DOES_NOT_EXIST",
    "NOT_AUTHORIZED",
    "RETRY_REQUEST",
    "Retryable",
    "Saturated",
    "MemoryThresholdExceeded",
];

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum AppendOutcome {
    /// The rows will be committed. The next request needs this token.
    Accepted(String),
    /// The rows were not accepted, and the channel has to be opened again.
    Lost(Failure),
    /// Some rows are invalid, or the request is too large.
    InvalidRecord(Failure),
    /// The rows may be accepted later.
    TemporaryError(TemporaryError),
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub(super) struct ChannelStatus {
    #[serde(rename = "channel_status_code")]
    pub(super) code: Option<String>,
    /// The offset token of the last committed request.
    #[serde(rename = "last_committed_offset_token")]
    pub(super) committed: Option<String>,
    rows_error_count: Option<u64>,
    /// The same number as `rows_error_count`. Some responses use this name.
    rows_errors: Option<u64>,
    /// The offset token of a request at or after the last refused row.
    #[serde(rename = "last_error_offset_upper_bound")]
    pub(super) error_bound: Option<String>,
    #[serde(rename = "last_error_message")]
    pub(super) error: Option<String>,
}

impl ChannelStatus {
    /// The number of rows that the table refused.
    pub(super) fn errors(&self) -> u64 {
        self.rows_error_count.max(self.rows_errors).unwrap_or(0)
    }

    /// True unless the channel reports another state.
    pub(super) fn is_active(&self) -> bool {
        let code = self.code.as_deref().unwrap_or_default();
        ["", "ACTIVE", "SUCCESS", "0"].iter().any(|active| code.eq_ignore_ascii_case(active))
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub(super) struct OpenedChannel {
    #[serde(rename = "next_continuation_token")]
    pub(super) continuation: String,
    #[serde(rename = "channel_status", default)]
    pub(super) status: ChannelStatus,
}

#[derive(Deserialize)]
struct Next {
    next_continuation_token: String,
}

#[derive(Deserialize)]
struct Statuses {
    channel_statuses: BTreeMap<String, ChannelStatus>,
}

pub(super) fn appended(reply: &Reply, now: UnixMillis) -> AppendOutcome {
    let failed_as = |code| Failure::new(code, &reply.text());
    match reply.status {
        200..=299 => match serde_json::from_slice::<Next>(&reply.body) {
            Ok(next) => AppendOutcome::Accepted(next.next_continuation_token),
            Err(_) => AppendOutcome::TemporaryError(TemporaryError::of(reply, now)),
        },
        404 | 409 | 410 => AppendOutcome::Lost(failed_as("Snowflake.ChannelLost")),
        400 if has_code(reply, &CHANNEL_CODES) => {
            AppendOutcome::Lost(failed_as("Snowflake.ChannelLost"))
        }
        400 if has_code(reply, &TEMPORARY_CODES) => {
            AppendOutcome::TemporaryError(TemporaryError::of(reply, now))
        }
        400 | 413 | 422 => AppendOutcome::InvalidRecord(failed_as("Snowflake.InvalidInput")),
        _ => AppendOutcome::TemporaryError(TemporaryError::of(reply, now)),
    }
}

/// True when the error code contains one of these parts. The code is the member `code` or `error_code`, or the
/// whole body.
fn has_code(reply: &Reply, parts: &[&str]) -> bool {
    let body: Value = serde_json::from_slice(&reply.body).unwrap_or_default();
    let code = [&body["code"], &body["error_code"], &body].into_iter().find_map(Value::as_str);
    code.is_some_and(|code| parts.iter().any(|part| code.contains(part)))
}

pub(super) fn opened(reply: &Reply, now: UnixMillis) -> Result<OpenedChannel, TemporaryError> {
    let opened = (200..=299).contains(&reply.status);
    let opened = opened.then(|| serde_json::from_slice(&reply.body).ok()).flatten();
    opened.ok_or_else(|| TemporaryError::of(reply, now))
}

/// Returns the status of a channel; `None` when the channel does not exist.
pub(super) fn status(
    reply: &Reply,
    channel: &str,
    now: UnixMillis,
) -> Result<Option<ChannelStatus>, TemporaryError> {
    let is_good = (200..=299).contains(&reply.status);
    let statuses = is_good.then(|| serde_json::from_slice::<Statuses>(&reply.body).ok()).flatten();
    let mut statuses = statuses.ok_or_else(|| TemporaryError::of(reply, now))?;
    Ok(statuses.channel_statuses.remove(channel))
}

/// Reads a response that consists of one text: a member of a JSON object, or the whole body.
pub(super) fn text(reply: &Reply, member: &str, now: UnixMillis) -> Result<String, TemporaryError> {
    let error = || TemporaryError::of(reply, now);
    if !(200..=299).contains(&reply.status) || TEXT_BYTES_MAX < reply.body.len() {
        return Err(error());
    }
    let text = match serde_json::from_slice::<Value>(&reply.body) {
        Ok(Value::String(text)) => text,
        Ok(value) => value[member].as_str().ok_or_else(error)?.to_owned(),
        Err(_) => String::from_utf8_lossy(&reply.body).trim().to_owned(),
    };
    Some(text).filter(|text| !text.is_empty()).ok_or_else(error)
}

pub(super) fn refused_rows(status: &ChannelStatus, refused: u64, sent: usize) -> Failure {
    let why = status.error.as_deref().unwrap_or("no reason given");
    let message = match usize::try_from(refused).is_ok_and(|refused| sent <= refused) {
        true => format!("Snowflake refused the row: {why}"),
        false => format!(
            "Snowflake refused {refused} of {sent} rows, stored the others, and does not report which \
             rows were refused: {why}"
        ),
    };
    Failure::new("Snowflake.InvalidValue", &message)
}

pub(super) fn not_committed() -> Failure {
    let message = "Snowflake accepted the rows, but did not commit them in time.";
    Failure::new("Snowflake.CommitTimeout", message)
}

#[cfg(test)]
mod tests;
