//! Weeks, months and time zones.

use model::calendar::{TimeParts, days_in_month};

use super::strict_functions;
use crate::expression::arguments::Arguments;
use crate::expression::{Fault, Function, quoted};
use crate::time::{DAY_MILLIS, time_of_day};
use crate::zone::Zone;

strict_functions! {
    /// From 1 for Sunday.
    DAYOFWEEK(time: longs) -> collect_longs Some((days_since_monday(time) + 1) % 7 + 1);
    /// From 1 for Monday.
    ISODOW(time: longs) -> collect_longs Some(days_since_monday(time) + 1);
    DAYOFYEAR(time: longs) -> collect_longs Some(day_of_year(time)?);
    WEEK(time: longs) -> collect_longs Some((day_of_year(thursday(time))? - 1) / 7 + 1);
    ISOYEAR(time: longs) -> collect_longs Some(TimeParts::of(thursday(time)).year);
    DECADE(time: longs) -> collect_longs Some(TimeParts::of(time).year / 10);
    CENTURY(time: longs) -> collect_longs Some((TimeParts::of(time).year + 99) / 100);
    MILLENNIUM(time: longs) -> collect_longs Some((TimeParts::of(time).year + 999) / 1_000);
    /// The last Sunday, at midnight.
    START_OF_WEEK(time: longs) -> collect_longs {
        Some(time.saturating_sub(time_of_day(time) + (days_since_monday(time) + 1) % 7 * DAY_MILLIS))
    };
    /// The start of a period of this number of months. One period begins in the January of `first_year`.
    START_OF_MONTHS(time: longs, months: longs, first_year: longs) -> collect_longs {
        let TimeParts { year, month, .. } = TimeParts::of(time);
        let month = month - ((year - first_year) * 12 + month - 1).rem_euclid(months);
        Some(TimeParts { year, month, ..TimeParts::START }.millis().ok_or_else(out_of_range)?)
    };
    ADD_MONTHS(time: longs, months: longs) -> collect_longs Some(add_months(time, months)?);
    /// The largest number of months that can be added to `from` without passing `to`, or the negative of the reverse.
    MONTHS_BETWEEN(from: longs, to: longs) -> collect_longs {
        let (earlier, later) = (TimeParts::of(from.min(to)), TimeParts::of(from.max(to)));
        let months = (later.year - earlier.year) * 12 + later.month - earlier.month;
        let months = months - i64::from(from.max(to) < add_months(from.min(to), months)?);
        Some(if from <= to { months } else { -months })
    };
    /// The time on a clock in one zone, when a clock in another one shows `time`.
    CONVERT_TZ(time: longs, from: texts, to: texts) -> collect_longs {
        Some(find_zone(to)?.local(find_zone(from)?.later_instant(time)))
    };
}

/// `(local time, zone)`
pub(crate) static LAST_INSTANT_UNTIL: Function = Function {
    name: "LAST_INSTANT_UNTIL",
    run: |arguments| {
        let (times, zone) = (arguments.longs(0), zone_at(arguments, 1).ok_or_else(out_of_range)?);
        arguments.collect_longs(|row| Ok(times.get(row).map(|it| zone.last_instant_until(it))))
    },
};

/// The zone that the planner has named in an argument, if a call has so many.
pub(super) fn zone_at(arguments: &Arguments<'_>, at: usize) -> Option<Zone> {
    arguments.values.get(at).and_then(|_| Zone::find(arguments.texts(at).get(0)?))
}

fn out_of_range() -> Fault {
    Fault::new("the time is out of range")
}

fn days_since_monday(time: i64) -> i64 {
    // 1970 began on a Thursday.
    (time.div_euclid(DAY_MILLIS) + 3).rem_euclid(7)
}

/// In ISO 8601, a week belongs to the year of its Thursday.
fn thursday(time: i64) -> i64 {
    time.saturating_add((3 - days_since_monday(time)) * DAY_MILLIS)
}

fn day_of_year(time: i64) -> Result<i64, Fault> {
    let start = TimeParts { year: TimeParts::of(time).year, ..TimeParts::START }.millis();
    Ok((time - start.ok_or_else(out_of_range)?) / DAY_MILLIS + 1)
}

/// A day that the new month lacks becomes its last one.
fn add_months(time: i64, months: i64) -> Result<i64, Fault> {
    let parts = TimeParts::of(time);
    let first = TimeParts { month: parts.month.saturating_add(months), day: 1, ..parts }.millis();
    let first = TimeParts::of(first.ok_or_else(out_of_range)?);
    let day = parts.day.min(days_in_month(first.year, first.month));
    TimeParts { day, ..first }.millis().ok_or_else(out_of_range)
}

/// Flink takes an unknown name for UTC, which hides mistakes.
pub(crate) fn find_zone(name: &str) -> Result<Zone, Fault> {
    Zone::find(name).ok_or_else(|| {
        let name = quoted(name);
        Fault::new(format!("{name} is not a time zone such as Europe/Berlin or GMT+08:00"))
    })
}
