//! Kubernetes events, which `kubectl describe` shows below a resource.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube::Resource;
use kube::runtime::events::{Event, EventType, Recorder};
use operator_core::{ObjectChange, PodRestart, RestartKind};
use resources::conditions::{reasons, types};

/// The API server accepts notes of up to 1 KiB.
const NOTE_BYTES_MAX: usize = 1000;
/// The reasons of Ready that always get a warning.
const FAILURES: [&str; 4] = [
    reasons::SHARDS_UNAVAILABLE,
    reasons::INVALID_CODE,
    reasons::APPLICATION_WAITS,
    reasons::DESTINATION_FAILS,
];
/// Those that get one only for a resource that was ready.
const OUTAGES: [&str; 2] = [reasons::PODS_NOT_READY, reasons::SOURCE_NOT_READY];

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Note {
    is_warning: bool,
    reason: &'static str,
    text: String,
}

impl Note {
    /// The spec is invalid, or the API server refuses an object that follows from it.
    pub(crate) fn invalid(text: String) -> Note {
        Note { is_warning: true, reason: reasons::INVALID, text }
    }

    pub(crate) fn warning(reason: &'static str, text: String) -> Note {
        Note { is_warning: true, reason, text }
    }

    /// A deleted resource can be restored.
    pub(crate) fn kept(text: String) -> Note {
        Note { is_warning: false, reason: "DataKept", text }
    }

    /// A restored stream has not found its records.
    pub(crate) fn without_records(text: String) -> Note {
        Note { is_warning: true, reason: "NoRecordsFound", text }
    }
}

pub(crate) fn of_changes(changes: &[ObjectChange]) -> Option<Note> {
    let texts: Vec<&str> = changes.iter().map(|change| change.reason.as_str()).collect();
    let text = texts.join("; ");
    (!texts.is_empty()).then_some(Note { is_warning: false, reason: reasons::ROLLING_OUT, text })
}

pub(crate) fn of_restart(PodRestart { pod, kind, .. }: &PodRestart) -> Note {
    match kind {
        RestartKind::Evict | RestartKind::Delete => {
            let text = format!("pod {pod} restarts with the new template");
            Note { is_warning: false, reason: reasons::ROLLING_OUT, text }
        }
        RestartKind::ForceDelete => {
            let text =
                format!("the node of pod {pod} is not ready, so the pod moves to another node");
            Note { is_warning: true, reason: reasons::PODS_MISSING, text }
        }
        RestartKind::ReplaceVolume { .. } => {
            let text = format!(
                "no node can reach the volume of pod {pod}, so the pod gets an empty volume"
            );
            Note { is_warning: true, reason: reasons::REPLICATING, text }
        }
    }
}

/// The conditions that have changed.
pub(crate) fn of_conditions(before: &[Condition], after: &[Condition]) -> Vec<Note> {
    let find = |conditions: &[Condition], type_: &str| {
        conditions.iter().find(|condition| condition.type_ == type_).cloned()
    };
    let mut notes = Vec::new();
    let (was, is) = (find(before, types::ACCEPTED), find(after, types::ACCEPTED));
    let is_reported = |was: &Option<Condition>, is: &Condition| {
        was.as_ref().is_some_and(|was| was.status == is.status && was.message == is.message)
    };
    if let Some(is) = is.filter(|is| is.status == "False" && !is_reported(&was, is)) {
        notes.push(Note::invalid(is.message));
    }
    let (was, is) = (find(before, types::READY), find(after, types::READY));
    if let Some((was, is)) = was.zip(is).filter(|(was, is)| was.reason != is.reason) {
        let failure = FAILURES.into_iter().find(|reason| is.reason == *reason);
        let outage = OUTAGES.into_iter().find(|it| is.reason == *it && was.status == "True");
        notes.extend(failure.or(outage).map(|reason| Note {
            is_warning: true,
            reason,
            text: is.message,
        }));
    }
    let is_resharding = |condition: &Option<Condition>| {
        condition.as_ref().is_some_and(|condition| condition.reason == reasons::RESHARDING)
    };
    let (was, is) = (find(before, types::PROGRESSING), find(after, types::PROGRESSING));
    match (is_resharding(&was), is_resharding(&is)) {
        (false, true) => notes.push(Note {
            is_warning: false,
            reason: reasons::RESHARDING,
            text: is.map(|is| is.message).unwrap_or_default(),
        }),
        (true, false) => notes.push(Note {
            is_warning: false,
            reason: reasons::UP_TO_DATE,
            text: "the reshard is complete".to_owned(),
        }),
        _ => {}
    }
    notes
}

/// Publishes the events. Failures are only logged.
pub(crate) async fn publish<K>(recorder: &Recorder, about: &K, notes: Vec<Note>)
where
    K: Resource<DynamicType = ()>,
{
    let reference = about.object_ref(&());
    for note in notes {
        let event = Event {
            type_: if note.is_warning { EventType::Warning } else { EventType::Normal },
            reason: note.reason.to_owned(),
            note: Some(shortened(note.text)),
            action: "Reconcile".to_owned(),
            secondary: None,
        };
        if let Err(error) = recorder.publish(&event, &reference).await {
            tracing::debug!(%error, "cannot publish a Kubernetes event");
        }
    }
}

fn shortened(mut text: String) -> String {
    if NOTE_BYTES_MAX < text.len() {
        text.truncate(text.floor_char_boundary(NOTE_BYTES_MAX));
        text.push_str("...");
    }
    text
}

#[cfg(test)]
mod tests {
    use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
    use k8s_openapi::jiff::Timestamp;

    use super::*;

    fn condition(type_: &str, status: &str, reason: &str, message: &str) -> Condition {
        Condition {
            type_: type_.into(),
            status: status.into(),
            reason: reason.into(),
            message: message.into(),
            observed_generation: None,
            last_transition_time: Time(Timestamp::UNIX_EPOCH),
        }
    }

    #[test]
    fn each_change_of_a_condition_has_one_event() {
        let right = condition(types::ACCEPTED, "True", reasons::VALID, "");
        let wrong = condition(types::ACCEPTED, "False", reasons::INVALID, "spec.x: no");
        let busy = condition(types::PROGRESSING, "True", reasons::RESHARDING, "1 of 2");
        let busier = condition(types::PROGRESSING, "True", reasons::RESHARDING, "2 of 2");
        let done = condition(types::PROGRESSING, "False", reasons::UP_TO_DATE, "");
        let check = |before: &[&Condition], after: &[&Condition], want: &[&str]| {
            let list = |all: &[&Condition]| all.iter().copied().cloned().collect::<Vec<_>>();
            let notes = of_conditions(&list(before), &list(after));
            let got: Vec<&str> = notes.iter().map(|note| note.reason).collect();
            assert_eq!(got, want);
        };
        check(&[], &[&right, &done], &[]);
        check(&[&right], &[&wrong], &["Invalid"]);
        check(&[&wrong], &[&wrong], &[]);
        check(&[&right, &done], &[&right, &busy], &["Resharding"]);
        check(&[&right, &busy], &[&right, &busier], &[]);
        check(&[&right, &busy], &[&right, &done], &["UpToDate"]);
        let ready = condition(types::READY, "True", reasons::SERVING, "");
        let [starting, down, lost] =
            [reasons::UNCONFIRMED, reasons::PODS_NOT_READY, reasons::SHARDS_UNAVAILABLE]
                .map(|reason| condition(types::READY, "False", reason, ""));
        check(&[&starting], &[&down], &[]);
        check(&[&ready], &[&down], &["PodsNotReady"]);
        check(&[&starting], &[&lost], &["ShardsUnavailable"]);
        check(&[&lost], &[&lost], &[]);
    }

    #[test]
    fn long_notes_are_shortened() {
        assert!(shortened("ä".repeat(2000)).len() < 1024);
        assert_eq!(shortened("short".into()), "short");
    }
}
