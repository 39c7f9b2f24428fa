//! The progress of a time that a query reads from its rows, such as that of the event.

use serde::{Deserialize, Serialize};

use super::window::is_end_of_input;

/// Without rows, event time stands still for this long.
const SILENCE_MILLIS: i64 = 60_000;

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct EventTime {
    /// The latest event time, and the time of the input at the last row.
    last: Option<(i64, i64)>,
    /// The time of the input at the start.
    start: Option<i64>,
    silence: i64,
}

impl EventTime {
    /// `held_for` is the longest time for which the input collects rows before it returns them.
    pub(super) fn new(held_for: i64) -> EventTime {
        EventTime::with_silence(held_for.saturating_mul(2).saturating_add(SILENCE_MILLIS))
    }

    /// Without rows, event time stands still for `silence`.
    pub(super) fn with_silence(silence: i64) -> EventTime {
        EventTime { last: None, start: None, silence }
    }

    /// True if event time goes on with the time of the input, which is at `now`.
    pub(super) fn is_silent(self, now: i64) -> bool {
        self.silence_start().is_some_and(|start| start <= now)
    }

    /// The first time of the input at which it [is silent](Self::is_silent).
    pub(super) fn silence_start(self) -> Option<i64> {
        self.last.map(|(_, last)| last.saturating_add(self.silence).saturating_add(1))
    }

    /// The time of the input at which event time reaches `event` without further rows.
    pub(super) fn reaches(self, event: i64) -> Option<i64> {
        let (latest, last) = self.last?;
        Some(last.saturating_add(self.silence).saturating_add(event.saturating_sub(latest)))
    }

    /// The time after `now` at which the [`bound`](Self::bound) stops waiting for a first row.
    pub(super) fn jump_after(self, now: i64) -> Option<i64> {
        let jump = self.start?.saturating_add(self.silence);
        (self.last.is_none() && now < jump).then_some(jump)
    }

    /// The event time when the input is at `now`. After a minute without rows it goes on as fast as the time of the input, so
    /// that windows end. `None` before the first row.
    pub(super) fn at(self, now: i64) -> Option<i64> {
        let (latest, last) = self.last?;
        let silence = now.saturating_sub(last).saturating_sub(self.silence);
        Some(latest.saturating_add(silence.max(0)))
    }

    /// The time before which no further row is expected when the input is at `now`.
    pub(super) fn bound(&mut self, now: i64) -> i64 {
        if is_end_of_input(now) {
            return now;
        }
        let start = *self.start.get_or_insert(now);
        let is_silent = start.saturating_add(self.silence) <= now;
        self.at(now).unwrap_or(if is_silent { now } else { i64::MIN })
    }

    /// Learns the event time of a row that arrives at `now`.
    pub(super) fn add(&mut self, event: i64, now: i64) {
        let latest = self.at(now).map_or(event, |latest| latest.max(event));
        self.last = Some((latest, now));
    }
}
