//! The conditions of all kinds of resources, with those that kstatus reads.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, Time};
use model::UnixMillis;
use resources::conditions::{self, ConditionState, reasons, types};

/// The reasons that last until a user changes something.
const STALLING: [&str; 7] = [
    reasons::INVALID,
    reasons::UNREADABLE,
    reasons::REFUSED,
    reasons::STATUS_FULL,
    reasons::INVALID_CODE,
    reasons::FAILED,
    reasons::ROLLED_BACK,
];

pub(crate) fn state(
    condition: &'static str,
    holds: bool,
    reason: &'static str,
    message: String,
) -> ConditionState {
    ConditionState { condition, holds, reason, message }
}

pub(crate) fn accepted() -> ConditionState {
    state(types::ACCEPTED, true, reasons::VALID, String::new())
}

pub(crate) fn invalid(message: String) -> ConditionState {
    state(types::ACCEPTED, false, reasons::INVALID, message)
}

pub(crate) fn not_ready(reason: &'static str, message: String) -> ConditionState {
    state(types::READY, false, reason, message)
}

/// Ready while the state of the pods is unknown. It does not replace a condition that is True.
pub(crate) fn unconfirmed() -> ConditionState {
    not_ready(reasons::UNCONFIRMED, "waiting for a report from the pods".to_owned())
}

pub(crate) fn healthy() -> ConditionState {
    state(types::DEGRADED, false, reasons::HEALTHY, String::new())
}

pub(crate) fn degraded(reason: &'static str, message: String) -> ConditionState {
    state(types::DEGRADED, true, reason, message)
}

pub(crate) fn find<'a>(conditions: &'a [Condition], type_: &str) -> Option<&'a Condition> {
    conditions.iter().find(|condition| condition.type_ == type_)
}

fn ready(conditions: &[Condition]) -> Option<&Condition> {
    find(conditions, types::READY).filter(|ready| ready.status == "True")
}

/// The condition Stalled that follows from these states.
pub(crate) fn stalled(states: &[ConditionState]) -> Option<ConditionState> {
    let cause = states.iter().find(|state| STALLING.contains(&state.reason))?;
    Some(ConditionState { condition: types::STALLED, holds: true, ..cause.clone() })
}

/// The conditions with these states, and Stalled or Reconciling if one of them follows.
pub(crate) fn report(
    before: &[Condition],
    states: &[ConditionState],
    generation: i64,
    now: UnixMillis,
) -> Vec<Condition> {
    let unconfirmed = states.iter().find(|state| state.reason == reasons::UNCONFIRMED);
    // It keeps its generation, so that `kubectl wait` does not take it for one about the current spec.
    let kept = unconfirmed.and_then(|_| ready(before));
    let is_behind = kept.is_some_and(|ready| ready.observed_generation != Some(generation));
    let progress = states.iter().find(|it| it.condition == types::PROGRESSING && it.holds);
    let reconciling = progress.or(unconfirmed.filter(|_| is_behind)).map(|cause| ConditionState {
        condition: types::RECONCILING,
        holds: true,
        ..cause.clone()
    });
    let all: Vec<_> = states.iter().cloned().chain(stalled(states).or(reconciling)).collect();
    let after = conditions::update(before, &all, generation, &time(now));
    let choose = |new: Condition| kept.filter(|it| it.type_ == new.type_).cloned().unwrap_or(new);
    after.into_iter().map(choose).collect()
}

/// The conditions of a resource whose spec is not carried out. `current` has those that stay, because the pods continue
/// with the previous settings. `outage` is the state of Ready if the pods do not.
pub(crate) fn report_refusal(
    (before, current): (&[Condition], &[Condition]),
    refusal: ConditionState,
    outage: Option<ConditionState>,
    generation: i64,
    now: UnixMillis,
) -> Vec<Condition> {
    let never_ready = || not_ready(refusal.reason, refusal.message.clone());
    let is_ready = outage.or_else(|| ready(current).is_none().then(never_ready));
    let states: Vec<_> = [refusal].into_iter().chain(is_ready).collect();
    let mut after = report(before, &states, generation, now);
    let stays = |condition: &&Condition| {
        find(&after, &condition.type_).is_none()
            && ![types::RECONCILING, types::STALLED].contains(&condition.type_.as_str())
    };
    after.extend(current.iter().filter(stays).cloned().collect::<Vec<_>>());
    after
}

/// Changes the decided conditions of a resource for which the API server has rejected an object.
pub fn report_rejection(
    before: &[Condition],
    decided: &mut Vec<Condition>,
    message: String,
    now: UnixMillis,
) {
    let generation = find(decided, types::ACCEPTED).and_then(|it| it.observed_generation);
    let refusal = state(types::ACCEPTED, false, reasons::REFUSED, message);
    *decided = report_refusal((before, decided), refusal, None, generation.unwrap_or(0), now);
}

/// A time in whole seconds, as the API server stores it.
pub(crate) fn time(now: UnixMillis) -> Time {
    let seconds = i64::try_from(now.0 / 1000).unwrap_or(i64::MAX);
    let timestamp = k8s_openapi::jiff::Timestamp::from_second(seconds);
    Time(timestamp.unwrap_or(k8s_openapi::jiff::Timestamp::MAX))
}
