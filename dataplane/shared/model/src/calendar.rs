//! The Gregorian calendar, with its rules applied to all years. Months and days count from 1.
//!
//! `jiff` ends at the year 9999, but timestamps of SQL and dates of Iceberg go beyond it.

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

#[cfg(test)]
mod tests {
    use super::*;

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
