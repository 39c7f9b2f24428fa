//! The hours and days at which an alert is active.

use jiff::Timestamp;
use jiff::civil::Time;
use jiff::tz::{TimeZone, TimeZoneDatabase};
use resources::video_stream::{AlertSchedule, Weekday};

#[derive(Debug)]
pub(super) struct Schedule {
    /// `None` is always.
    settings: Option<AlertSchedule>,
    zone: TimeZone,
}

impl Schedule {
    pub(super) fn new(settings: Option<&AlertSchedule>) -> Schedule {
        let name = settings.and_then(|schedule| schedule.time_zone.as_deref());
        let zone = name.and_then(|name| TimeZoneDatabase::bundled().get(name).ok());
        Schedule { settings: settings.cloned(), zone: zone.unwrap_or(TimeZone::UTC) }
    }

    /// A night belongs to the day on which it begins.
    pub(super) fn contains(&self, time_ms: i64) -> bool {
        let Some(settings) = &self.settings else { return true };
        let time = Timestamp::from_millisecond(time_ms).unwrap_or(Timestamp::MAX);
        let local = self.zone.to_datetime(time);
        let parse = |text: &Option<String>| text.as_ref()?.parse::<Time>().ok();
        let (from, to) = (parse(&settings.from).unwrap_or(Time::MIN), parse(&settings.to));
        let is_after_start = from <= local.time();
        let is_before_end = to.is_none_or(|to| local.time() < to);
        let today = local.date();
        let first_day = match to {
            Some(to) if to <= from && is_before_end => today.yesterday().unwrap_or(today),
            Some(to) if to <= from && is_after_start => today,
            Some(to) if to <= from => return false,
            _ if is_after_start && is_before_end => today,
            _ => return false,
        };
        let weekday = match first_day.weekday() {
            jiff::civil::Weekday::Monday => Weekday::Monday,
            jiff::civil::Weekday::Tuesday => Weekday::Tuesday,
            jiff::civil::Weekday::Wednesday => Weekday::Wednesday,
            jiff::civil::Weekday::Thursday => Weekday::Thursday,
            jiff::civil::Weekday::Friday => Weekday::Friday,
            jiff::civil::Weekday::Saturday => Weekday::Saturday,
            jiff::civil::Weekday::Sunday => Weekday::Sunday,
        };
        settings.days.as_ref().is_none_or(|days| days.contains(&weekday))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(schedule: &AlertSchedule, inside: &[&str], outside: &[&str]) {
        let schedule = Schedule::new(Some(schedule));
        for (times, want) in [(inside, true), (outside, false)] {
            for text in times {
                let time: Timestamp = text.parse().unwrap();
                assert_eq!(schedule.contains(time.as_millisecond()), want, "{text}");
            }
        }
    }

    #[test]
    fn a_night_belongs_to_the_day_on_which_it_begins() {
        let friday_night = AlertSchedule {
            from: Some("22:00".to_owned()),
            to: Some("06:00".to_owned()),
            time_zone: Some("Europe/Berlin".to_owned()),
            days: Some(vec![Weekday::Friday]),
        };
        // 2026-03-06 was a Friday; Berlin was an hour ahead of UTC.
        check(
            &friday_night,
            &["2026-03-06T21:00:00Z", "2026-03-07T04:59:59Z"],
            &["2026-03-06T20:59:59Z", "2026-03-07T05:00:00Z", "2026-03-06T02:00:00Z"],
        );
    }

    #[test]
    fn hours_without_an_end_last_until_midnight() {
        let afternoon = AlertSchedule { from: Some("12:30".to_owned()), ..Default::default() };
        check(
            &afternoon,
            &["2026-03-06T12:30:00Z", "2026-03-06T23:59:59Z"],
            &["2026-03-06T12:29:59Z", "2026-03-07T00:00:00Z"],
        );
    }
}
