//! The Periods of a DASH manifest.
//!
//! Some players read only one Period, so a new one begins only where it must. A recording has one for each set of tracks, and its
//! gaps vanish. A live manifest keeps the times of the producer, which the clock of the player follows. Its segments are numbered
//! by their offsets in the index, so a Period also ends where an entry is left out.

use video_store::Indexed;

use super::GAP_MS_MIN;
use super::session::Session;

/// A live manifest also has fragments from before the session, up to this time.
pub(super) const BEFORE_SESSION_MS: u64 = 3_600_000;
/// A fragment that goes back by less was sent again. If it goes back further, the producer's clock was set.
const REPEATED_MS_MAX: u64 = 60_000;

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Period {
    /// The offset of its first entry, also when the manifest no longer lists that.
    pub(super) id: u64,
    pub(super) start_ms: u64,
    /// The time in the media that is shown at the start.
    pub(super) offset_ms: u64,
    /// Each with its time in the media.
    pub(super) segments: Vec<(u64, Indexed)>,
}

impl Period {
    /// In the time of the manifest.
    pub(super) fn end_ms(&self) -> u64 {
        let end = self.segments.last().map(|(time, last)| time + last.entry.length_ms);
        self.start_ms + end.unwrap_or(0).saturating_sub(self.offset_ms)
    }

    /// True if the numbers and the times of the segments are those of the index.
    pub(super) fn follows_index(&self) -> bool {
        let first = self.segments.first().map_or(0, |(_, first)| first.offset.0);
        let mut segments = (first..).zip(&self.segments);
        segments.all(|(offset, (time, it))| it.offset.0 == offset && it.entry.producer_ms == *time)
    }
}

pub(super) fn recorded(entries: Vec<Indexed>) -> Vec<Period> {
    let mut periods: Vec<Period> = Vec::new();
    for indexed in entries {
        let (entry, start_ms) = (&indexed.entry, periods.last().map_or(0, Period::end_ms));
        let last = periods.last().and_then(|period| period.segments.last());
        let last = last.filter(|(_, last)| last.entry.initialization == entry.initialization);
        let time_ms = last.map(|(time, Indexed { entry: last, .. })| {
            let distance = entry.producer_ms.saturating_sub(last.producer_ms);
            let is_next = 0 < distance && distance.abs_diff(last.length_ms) < GAP_MS_MIN;
            time + if is_next { distance } else { last.length_ms.max(1) }
        });
        match periods.last_mut().zip(time_ms) {
            Some((period, time_ms)) => period.segments.push((time_ms, indexed)),
            None => {
                let (id, offset_ms) = (indexed.offset.0, entry.producer_ms);
                periods.push(Period {
                    id,
                    start_ms,
                    offset_ms,
                    segments: vec![(offset_ms, indexed)],
                });
            }
        }
    }
    periods
}

/// Follows a live session from its start, so that a Period has the same id and start in each manifest.
pub(super) struct LivePeriods {
    periods: Vec<Period>,
    last: Option<Indexed>,
}

impl LivePeriods {
    pub(super) fn new(session: &Session) -> LivePeriods {
        let offset_ms = session.first_producer_ms.saturating_sub(BEFORE_SESSION_MS);
        let first = Period { id: session.start().0, start_ms: 0, offset_ms, segments: Vec::new() };
        LivePeriods { periods: vec![first], last: None }
    }

    /// Adds the next entry. The manifest has it only if it `is_listed`.
    pub(super) fn add(&mut self, indexed: Indexed, is_listed: bool) {
        let Some(period) = self.periods.last() else { return };
        let (id, entry) = (indexed.offset.0, &indexed.entry);
        let shown = |time_ms: u64| period.start_ms + time_ms.saturating_sub(period.offset_ms);
        let start_ms = match &self.last {
            None if entry.producer_ms < period.offset_ms => return,
            None => None,
            Some(Indexed { offset, entry: last }) if last.producer_ms < entry.producer_ms => {
                let follows = offset.0 + 1 == id && last.initialization == entry.initialization;
                (!follows).then(|| shown(entry.producer_ms))
            }
            // A player cannot go back in a live manifest.
            Some(last) if last.entry.producer_ms - entry.producer_ms < REPEATED_MS_MAX => return,
            Some(Indexed { entry: last, .. }) => {
                let passed = entry.server_ms.saturating_sub(last.server_ms);
                Some(shown(last.producer_ms) + passed.max(last.length_ms))
            }
        };
        if let Some(start_ms) = start_ms {
            self.periods.pop_if(|period| period.segments.is_empty());
            let offset_ms = entry.producer_ms;
            self.periods.push(Period { id, start_ms, offset_ms, segments: Vec::new() });
        }
        if let Some(period) = self.periods.last_mut().filter(|_| is_listed) {
            period.segments.push((entry.producer_ms, indexed.clone()));
        }
        self.last = Some(indexed);
    }

    pub(super) fn finish(self) -> Vec<Period> {
        self.periods
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::playback::DiscontinuityMode;
    use crate::playback::playlist::tests::{entries, session};

    const FIRST_MS: u64 = 1_700_000_000_000;

    #[test]
    fn gaps_vanish_from_a_recording() {
        let mut entries = entries();
        entries[5..].iter_mut().for_each(|it| it.entry.producer_ms += 60_000);
        let periods = recorded(entries);
        let times = |it: &Period| it.segments.iter().map(|it| it.0 - FIRST_MS).collect::<Vec<_>>();
        let seen: Vec<_> = periods.iter().map(|it| (it.follows_index(), times(it))).collect();
        assert_eq!(
            seen,
            [(true, vec![0, 1000, 2000]), (false, vec![3000, 4000, 5000, 6000, 7000])]
        );
        assert_eq!(periods[1].end_ms(), 8000);
    }

    #[test]
    fn a_live_period_keeps_its_id_and_its_start() {
        let mut entries = entries();
        // A fragment is sent again, and then the clock is set back.
        entries[4].entry.producer_ms -= 1000;
        entries[7].entry.producer_ms = 0;
        let session = Session { first_producer_ms: FIRST_MS, ..session(DiscontinuityMode::Never) };
        let mut seen = std::collections::BTreeSet::new();
        for end in 2..=entries.len() {
            let mut live = LivePeriods::new(&session);
            for (at, indexed) in entries[..end].iter().enumerate() {
                live.add(indexed.clone(), end <= at + 2);
            }
            seen.extend(live.finish().iter().map(|period| (period.id, period.start_ms)));
        }
        let after = |ms: u64| BEFORE_SESSION_MS + ms;
        assert_eq!(seen, [(0, 0), (3, after(3000)), (5, after(5000)), (7, after(7000))].into());
    }
}
