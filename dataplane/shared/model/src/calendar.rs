//! The Gregorian calendar, with its rules applied to all years. Months and days count from 1.
//!
//! `jiff` ends at the year 9999, but timestamps of SQL and dates of Iceberg go beyond it.

pub const DAY_MILLIS: i64 = 86_400_000;
/// The days from 0000-03-01 to 1970-01-01. The calculations begin years in March, so that a leap day is the last day of its year.
const DAYS_BEFORE_1970: i64 = 719_468;
/// The calendar repeats after 400 years.
const CYCLE_DAYS: i64 = 146_097;

/// The number of days from 1970-01-01 to the first day of a month.
#[must_use]
#[inline]
pub fn days_before(year: i64, month: i64) -> i64 {
    let year = if month < 3 { year - 1 } else { year };
    let days_of_years =
        365 * year + year.div_euclid(4) - year.div_euclid(100) + year.div_euclid(400);
    let days_of_months = (153 * ((month + 9) % 12) + 2) / 5;
    days_of_years + days_of_months - DAYS_BEFORE_1970
}

#[must_use]
#[inline]
pub fn days_in_month(year: i64, month: i64) -> i64 {
    match month {
        4 | 6 | 9 | 11 => 30,
        2 if year % 4 == 0 && (year % 100 != 0 || year % 400 == 0) => 29,
        2 => 28,
        _ => 31,
    }
}

/// The year, month and day of a number of days since 1970-01-01.
#[must_use]
#[inline]
pub fn date_of(days: i64) -> (i64, i64, i64) {
    let days = days + DAYS_BEFORE_1970;
    let (cycle, day) = (days.div_euclid(CYCLE_DAYS), days.rem_euclid(CYCLE_DAYS));
    let year = (day - day / 1_460 + day / 36_524 - day / 146_096) / 365;
    let day = day - (365 * year + year / 4 - year / 100);
    let month = (5 * day + 2) / 153;
    (
        400 * cycle + year + i64::from(10 <= month),
        (month + 2) % 12 + 1,
        day - (153 * month + 2) / 5 + 1,
    )
}

/// The days since 1970, or `None` if the date does not exist or is not in the years 1 to 9999.
#[must_use]
#[inline]
pub fn day_of(year: i64, month: i64, day: i64) -> Option<i64> {
    if !(1..=9999).contains(&year) || !(1..=12).contains(&month) {
        return None;
    }
    if day < 1 || days_in_month(year, month) < day {
        return None;
    }
    Some(days_before(year, month) + day - 1)
}

/// The same as [`day_of`], for the number of the day in its year.
#[must_use]
#[inline]
pub fn day_of_year(year: i64, day: i64) -> Option<i64> {
    let days = if days_in_month(year, 2) == 29 { 366 } else { 365 };
    (1..=days).contains(&day).then_some(day_of(year, 1, 1)? + day - 1)
}

/// A point in time, split into its parts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimeParts {
    pub year: i64,
    /// From 1.
    pub month: i64,
    /// From 1.
    pub day: i64,
    pub hour: i64,
    pub minute: i64,
    pub second: i64,
    pub milli: i64,
}

impl TimeParts {
    pub const START: TimeParts =
        TimeParts { year: 1970, month: 1, day: 1, hour: 0, minute: 0, second: 0, milli: 0 };

    /// The parts of a time in milliseconds since 1970.
    #[must_use]
    #[inline]
    pub fn of(millis: i64) -> TimeParts {
        // Small unsigned numbers are divided faster.
        let time = millis.rem_euclid(DAY_MILLIS) as u32;
        let (year, month, day) = date_of(millis.div_euclid(DAY_MILLIS));
        let [hour, minute, second, milli] =
            [time / 3_600_000, time / 60_000 % 60, time / 1_000 % 60, time % 1_000].map(i64::from);
        TimeParts { year, month, day, hour, minute, second, milli }
    }

    /// The milliseconds since 1970. TimeParts beyond their range count on, so that month 13 is the next January.
    #[must_use]
    #[inline]
    pub fn millis(self) -> Option<i64> {
        let months = self.year.checked_mul(12)?.checked_add(self.month.checked_sub(1)?)?;
        // Far above all years that a time of 64 bits can have.
        let months = Some(months).filter(|months| months.abs() < 12 * 1_000_000_000)?;
        let days = days_before(months.div_euclid(12), months.rem_euclid(12) + 1);
        let parts = [
            (days.checked_add(self.day.checked_sub(1)?)?, DAY_MILLIS),
            (self.hour, 3_600_000),
            (self.minute, 60_000),
            (self.second, 1_000),
            (self.milli, 1),
        ];
        parts
            .into_iter()
            .try_fold(0_i64, |sum, (count, length)| sum.checked_add(count.checked_mul(length)?))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_leap_year_has_the_day_366() {
        assert_eq!(day_of_year(2024, 366), day_of(2024, 12, 31));
        assert_eq!(day_of_year(2023, 366), None);
    }

    #[test]
    fn dates_are_those_of_days_counted_one_by_one() {
        assert_eq!([days_before(1895, 1), days_before(1970, 1)], [-27_393, 0]);
        let mut days = days_before(-401, 1);
        for (year, month) in (-401..2401).flat_map(|year| (1..=12).map(move |month| (year, month)))
        {
            assert_eq!(days_before(year, month), days);
            for day in 1..=days_in_month(year, month) {
                assert_eq!(date_of(days), (year, month, day));
                days += 1;
            }
        }
    }
}
