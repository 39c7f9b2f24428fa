//! Timestamps of Signature Version 4: UTC in seconds, such as `20150830T123600Z`.
//!
//! The length of months is not checked: a day after the end of its month becomes a day of the next month.

use model::UnixMillis;
use model::calendar::{date_of, days_before};

/// Parses `20150830T123600Z`.
pub(crate) fn parse_timestamp(text: &str) -> Option<UnixMillis> {
    let bytes: &[u8; 16] = text.as_bytes().try_into().ok()?;
    if bytes[8] != b'T' || bytes[15] != b'Z' {
        return None;
    }
    let number = |range: std::ops::Range<usize>| {
        let digits = text.get(range)?;
        digits.bytes().all(|digit| digit.is_ascii_digit()).then(|| digits.parse::<i64>().ok())?
    };
    let (year, month, day) = (number(0..4)?, number(4..6)?, number(6..8)?);
    let (hour, minute, second) = (number(9..11)?, number(11..13)?, number(13..15)?);
    let plausible = (1970..=9999).contains(&year)
        && (1..=12).contains(&month)
        && (1..=31).contains(&day)
        && hour < 24
        && minute < 60
        && second < 61;
    let days = plausible.then(|| days_before(year, month) + day - 1)?;
    Some(UnixMillis((days * 86_400 + hour * 3_600 + minute * 60 + second).unsigned_abs() * 1_000))
}

/// Formats a time for `x-amz-date`.
#[must_use]
pub fn timestamp(at: UnixMillis) -> String {
    let seconds = at.as_seconds();
    let (year, month, day) = date_of((seconds / 86_400).cast_signed());
    let (hour, minute, second) = (seconds / 3_600 % 24, seconds / 60 % 60, seconds % 60);
    format!("{year:04}{month:02}{day:02}T{hour:02}{minute:02}{second:02}Z")
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn only_the_basic_format_is_accepted() {
        let check = |text: &str, want: Option<u64>| {
            assert_eq!(parse_timestamp(text).map(|at| at.0), want, "{text}");
        };
        check("20150830T123600Z", Some(1_440_938_160_000));
        check("19700101T000000Z", Some(0));
        check("20000229T235959Z", Some(951_868_799_000));
        for text in [
            "",
            "Sun, 30 Aug 2015 12:36:00 GMT",
            "2015-08-30T12:36:00Z",
            "20150830T123600",
            "20150830 123600Z",
            "20151330T123600Z",
            "20150830T243600Z",
            "19691231T235959Z",
            "+0150830T123600Z",
            "2015083\u{e9}123600Z",
        ] {
            check(text, None);
        }
    }

    proptest! {
        #[test]
        fn formatted_timestamps_can_be_parsed(seconds in 0..253_402_300_799_u64) {
            let text = timestamp(UnixMillis(seconds * 1_000));
            prop_assert_eq!(parse_timestamp(&text), Some(UnixMillis(seconds * 1_000)));
        }
    }
}
