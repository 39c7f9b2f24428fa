//! Time zones. An *instant* is in milliseconds since 1970 in UTC. A *local time* is what a clock in the zone shows, counted in
//! the same way.

use std::sync::Arc;

use date_pattern::Moment;
use jiff::Timestamp;
use jiff::tz::{AmbiguousOffset, Offset, TimeZone};

/// Abbreviations that Java accepts, and that the time zone database lacks.
const ABBREVIATIONS: [(&str, &str); 4] = [
    ("CST", "America/Chicago"),
    ("IST", "Asia/Kolkata"),
    ("JST", "Asia/Tokyo"),
    ("PST", "America/Los_Angeles"),
];

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Zone {
    name: Arc<str>,
    rules: TimeZone,
}

impl Zone {
    /// Finds a zone by one of Java's names.
    pub(crate) fn find(name: &str) -> Option<Zone> {
        let full =
            ABBREVIATIONS.iter().find(|(short, _)| *short == name).map_or(name, |(_, full)| full);
        let named = || TimeZone::get(full).ok().filter(|zone| zone.iana_name() == Some(full));
        let rules = name.strip_prefix("GMT").and_then(fixed_zone).or_else(named)?;
        Some(Zone { name: name.into(), rules })
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// The milliseconds by which clocks are ahead of UTC.
    pub(crate) fn offset(&self, instant: i64) -> i64 {
        millis(self.rules.to_offset(timestamp(instant)))
    }

    pub(crate) fn moment(&self, instant: i64) -> Moment {
        let info = self.rules.to_offset_info(timestamp(instant));
        let abbreviation =
            Some(info.abbreviation()).filter(|it| it.starts_with(char::is_alphabetic));
        Moment {
            local_millis: instant.saturating_add(millis(info.offset())),
            offset_seconds: info.offset().seconds(),
            zone_abbreviation: abbreviation.map(str::to_owned),
            zone_name: self.name.to_string(),
        }
    }

    pub(crate) fn local(&self, instant: i64) -> i64 {
        instant.saturating_add(self.offset(instant))
    }

    /// The first instant at which clocks show a time. As in Java, a time that they skip counts with the earlier offset.
    pub(crate) fn instant(&self, local: i64) -> i64 {
        let (AmbiguousOffset::Unambiguous { offset }
        | AmbiguousOffset::Gap { before: offset, .. }
        | AmbiguousOffset::Fold { before: offset, .. }) = self.offsets(local);
        local.saturating_sub(millis(offset))
    }

    /// As [`instant`](Self::instant), but the second one if clocks repeat the time.
    pub(crate) fn later_instant(&self, local: i64) -> i64 {
        match self.offsets(local) {
            AmbiguousOffset::Fold { after, .. } => local - millis(after),
            _ => self.instant(local),
        }
    }

    /// The last instant at which clocks show this time or an earlier one.
    pub(crate) fn last_instant_until(&self, local: i64) -> i64 {
        let skipped = match self.offsets(local) {
            AmbiguousOffset::Gap { after, .. } => self.next_change(local - millis(after)),
            _ => None,
        };
        skipped.map_or_else(|| self.later_instant(local), |change| change - 1)
    }

    /// The earliest time that clocks show from this instant on. Unlike the local time, it never goes back.
    pub(crate) fn earliest_local_from(&self, instant: i64) -> i64 {
        let local = self.local(instant);
        self.next_change(instant).map_or(local, |change| local.min(self.local(change)))
    }

    fn next_change(&self, instant: i64) -> Option<i64> {
        Some(self.rules.following(timestamp(instant)).next()?.timestamp().as_millisecond())
    }

    fn offsets(&self, local: i64) -> AmbiguousOffset {
        self.rules.to_ambiguous_timestamp(Offset::UTC.to_datetime(timestamp(local))).offset()
    }
}

/// Clocks change at whole seconds. Times beyond the years that have rules count as the first or the last one.
fn timestamp(millis: i64) -> Timestamp {
    let nearest = if millis < 0 { Timestamp::MIN } else { Timestamp::MAX };
    Timestamp::from_second(millis.div_euclid(1_000)).unwrap_or(nearest)
}

fn millis(offset: Offset) -> i64 {
    1_000 * i64::from(offset.seconds())
}

/// Reads `+8`, `+0800` or `-03:30`.
fn fixed_zone(offset: &str) -> Option<TimeZone> {
    let digits = offset.strip_prefix(['+', '-'])?;
    let at_end = || digits.split_at_checked(digits.len().checked_sub(2).filter(|at| 0 < *at)?);
    let (hours, minutes) = digits.split_once(':').or_else(at_end).unwrap_or((digits, "0"));
    let (hours, minutes) = (hours.parse::<u8>().ok()?, minutes.parse::<u8>().ok()?);
    let seconds =
        (hours < 24 && minutes < 60).then(|| 3_600 * i32::from(hours) + 60 * i32::from(minutes))?;
    let seconds = if offset.starts_with('-') { -seconds } else { seconds };
    Offset::from_seconds(seconds).ok().map(TimeZone::fixed)
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE: i64 = 60_000;

    #[test]
    fn a_window_ends_when_clocks_can_no_longer_show_a_time_in_it() {
        for (name, change) in [
            ("Europe/Berlin", "2024-03-31T01:00Z"),
            ("Europe/Berlin", "2024-10-27T01:00Z"),
            ("Australia/Lord_Howe", "2024-04-06T15:00Z"),
            ("America/Sao_Paulo", "2018-02-18T02:00Z"),
            ("America/Sao_Paulo", "2018-11-04T03:00Z"),
        ] {
            let zone = Zone::find(name).unwrap();
            let change = change.parse::<Timestamp>().unwrap().as_millisecond();
            assert_ne!(zone.offset(change - 1), zone.offset(change), "{name}");
            for end in (-150..150).map(|minutes| zone.local(change) + minutes * MINUTE) {
                let last = zone.last_instant_until(end - 1);
                assert!(zone.local(last) < end && zone.earliest_local_from(last) < end, "{name}");
                assert!(end <= zone.earliest_local_from(last + 1), "{name}");
                assert!((0..150).all(|it| end <= zone.local(last + 1 + it * MINUTE)), "{name}");
            }
        }
    }

    #[test]
    fn the_first_and_the_last_bound_stay_in_order() {
        let zone = Zone::find("America/New_York").unwrap();
        let bounds = [i64::MIN, -(1 << 50), 0, 1 << 50, i64::MAX / 2, i64::MAX];
        assert!(bounds.map(|it| zone.earliest_local_from(it)).is_sorted());
        assert!(bounds.map(|it| zone.last_instant_until(it)).is_sorted());
    }
}
