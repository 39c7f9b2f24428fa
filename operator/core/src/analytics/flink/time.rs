//! Times in the status of an application.

use k8s_openapi::jiff::Timestamp;
use model::UnixMillis;

/// The seconds since a time in the status; 0 without one.
pub(super) fn seconds_since(since: Option<&String>, now: UnixMillis) -> i64 {
    let since = since.and_then(|since| since.parse().ok());
    since.map_or(0, |since: Timestamp| seconds(now) - since.as_second())
}

fn seconds(now: UnixMillis) -> i64 {
    i64::try_from(now.0 / 1000).unwrap_or(i64::MAX)
}

pub(super) fn text(now: UnixMillis) -> String {
    Timestamp::from_second(seconds(now)).unwrap_or(Timestamp::MAX).to_string()
}
