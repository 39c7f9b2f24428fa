//! Decides whether a deleted delivery stream waits until its pods have delivered the records that it has acknowledged.

use std::time::Duration;

use model::UnixMillis;
use resource_rules::deletion::drains;
use resource_rules::names;
use resources::{DeliveryStream, Stream};
use serde_json::{Value, json};

use crate::pod_owners::is_owned_by;

/// The time after which a deletion no longer waits for a destination that fails, or for pods that do not report.
const FAILING_MAX: Duration = Duration::from_mins(2);
/// The same for pods that deliver.
const DRAIN_MAX: Duration = Duration::from_hours(1);

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Drain {
    /// No record is left, or none has to be delivered.
    Done,
    /// The deletion waits, with this message.
    Wait(String),
    /// The deletion goes on, with this warning.
    GiveUp(String),
}

/// `storage` and `set` have the names of the delivery stream's own Stream and of its StatefulSet.
#[must_use]
pub fn drain(
    stream: &DeliveryStream,
    storage: Option<&Stream>,
    set: Option<&Value>,
    now: UnixMillis,
) -> Drain {
    let reports = stream.status.as_ref().map_or(&[][..], |status| &status.pods);
    let undelivered = reports.iter().filter_map(|it| it.undelivered).min();
    if !drains(stream) || undelivered == Some(0) {
        return Drain::Done;
    }
    let left = match undelivered {
        Some(count) => format!("{count} records are not delivered"),
        None => "records may be undelivered".to_owned(),
    };
    let works = |object: &Value| {
        object["metadata"]["deletionTimestamp"].is_null() && is_owned_by(object, &stream.metadata)
    };
    if !storage.is_some_and(|it| works(&json!(it))) || !set.is_some_and(works) {
        return Drain::GiveUp(format!("{left}: the pods were deleted first"));
    }
    let deleted = stream.metadata.deletion_timestamp.as_ref().map_or(0, |it| it.0.as_millisecond());
    let waited = now.since(UnixMillis(u64::try_from(deleted).unwrap_or_default()));
    let error = reports.iter().find_map(|it| it.last_error.as_deref());
    let limit = if error.is_some() || undelivered.is_none() { FAILING_MAX } else { DRAIN_MAX };
    let state = error.map_or(left.clone(), |error| format!("{left}: {error}"));
    match waited < limit {
        true => Drain::Wait(format!(
            "delivering the last records; {state}. To drop them, set the annotation {} to \"true\"",
            names::ERASE
        )),
        false => Drain::GiveUp(state),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::from_value;

    use super::*;

    #[test]
    fn a_deletion_waits_for_records_but_not_long_for_a_failing_destination() {
        let owned = json!({"metadata": {"ownerReferences": [{"apiVersion": "", "kind": "", "name": "", "uid": "1"}]}, "spec": {}});
        let storage: Stream = from_value(owned.clone()).unwrap();
        let decide = |report: Value, erases: &str, set, minutes: u64| {
            let metadata = json!({"uid": "1", "deletionTimestamp": "1970-01-01T00:00:00Z", "annotations": {names::ERASE: erases}});
            let spec = json!({"destination": {"stream": {"name": "out"}}});
            let stream = json!({"metadata": metadata, "spec": spec, "status": {"phase": "ACTIVE", "pods": [report]}});
            drain(&from_value(stream).unwrap(), Some(&storage), set, UnixMillis(minutes * 60_000))
        };
        let (left, set) = (|count: u64| json!({"pod": "a", "undelivered": count}), Some(&owned));
        assert_eq!(decide(left(0), "false", set, 0), Drain::Done);
        assert_eq!(decide(left(5), "true", set, 0), Drain::Done);
        assert!(matches!(decide(json!({"pod": "a"}), "false", set, 1), Drain::Wait(_)));
        assert!(matches!(decide(left(5), "false", set, 59), Drain::Wait(_)));
        assert!(matches!(decide(left(5), "false", None, 0), Drain::GiveUp(_)));
        assert_eq!(
            decide(json!({"pod": "a", "undelivered": 5, "lastError": "403"}), "false", set, 2),
            Drain::GiveUp("5 records are not delivered: 403".to_owned())
        );
    }
}
