//! Weeks as they are counted in the United States.

use model::calendar::{date_of, days_before};

/// A week begins on Sunday, and week 1 contains January 1. Therefore a week belongs to the year of its Saturday.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Week {
    pub year: i64,
    /// From 1.
    pub number: i64,
}

impl Week {
    /// The week of a number of days since 1970-01-01.
    #[must_use]
    pub fn of(days: i64) -> Week {
        let saturday = days + 6 - weekday(days);
        let (year, ..) = date_of(saturday);
        Week { year, number: (saturday - days_before(year, 1)) / 7 + 1 }
    }
}

/// From 0 for Sunday. 1970-01-01 was a Thursday.
pub(crate) fn weekday(days: i64) -> i64 {
    (days + 4).rem_euclid(7)
}
