//! Instants in a time zone.

use date_pattern::{Moment, Week};
use jiff::civil::DateTime;
use jiff::tz::{TimeZone, TimeZoneDatabase};
use jiff::{SignedDuration, Timestamp};
use model::UnixMillis;
use model::calendar::DAY_MILLIS;

/// A time zone. Its rules are compiled into the program, so the names of objects do not depend on the
/// machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Zone(TimeZone);

impl Zone {
    pub const UTC: Zone = Zone(TimeZone::UTC);

    /// Returns the time zone with a name such as `Europe/Berlin`.
    #[must_use]
    pub fn named(name: &str) -> Option<Zone> {
        TimeZoneDatabase::bundled().get(name).ok().map(Zone)
    }

    pub(super) fn moment(&self, at: UnixMillis) -> Moment {
        let timestamp = timestamp(at);
        let info = self.0.to_offset_info(timestamp);
        let offset_seconds = info.offset().seconds();
        Moment {
            local_millis: timestamp.as_millisecond() + 1_000 * i64::from(offset_seconds),
            offset_seconds,
            zone_abbreviation: Some(info.abbreviation().to_owned()),
            zone_name: self.0.iana_name().unwrap_or("UTC").to_owned(),
        }
    }
}

/// Converts a time. Later times are replaced by the end of the year 9999.
fn timestamp(at: UnixMillis) -> Timestamp {
    let millis = i64::try_from(at.0).unwrap_or(i64::MAX);
    Timestamp::from_millisecond(millis).unwrap_or(Timestamp::MAX)
}

pub(super) fn local_time(moment: &Moment) -> DateTime {
    DateTime::constant(1970, 1, 1, 0, 0, 0, 0)
        .saturating_add(SignedDuration::from_millis(moment.local_millis))
}

pub(super) fn utc(at: UnixMillis) -> DateTime {
    TimeZone::UTC.to_datetime(timestamp(at))
}

pub(super) fn utc_week(at: UnixMillis) -> Week {
    Week::of(timestamp(at).as_millisecond() / DAY_MILLIS)
}

#[cfg(test)]
mod tests;
