//! Parses timestamps by patterns of Joda-Time's DateTimeFormat. All letters are supported that define a point in
//! time; eras, centuries and week years are not.
//!
//! As in Joda-Time, a number may have fewer digits than the pattern has letters, names are English in any case,
//! and missing fields have the values of 1970-01-01T00:00:00Z.

use model::calendar::{DAY_MILLIS, day_of, day_of_year};

use crate::take::{take_name, take_number};
use crate::token::{Token, tokens};
use crate::words::{DAYS, MONTHS};

/// Years with two digits are 1970 to 2069. This is the first of them.
const TWO_DIGIT_FIRST: i64 = 70;
/// The largest number of digits in a year that is not followed by another number.
const YEAR_DIGITS_MAX: usize = 9;

/// A parsed pattern.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JodaPattern {
    parts: Vec<Part>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Part {
    Literal(String),
    Number(Field, usize),
    TwoDigitYear,
    MonthName,
    DayName,
    HalfDay,
    /// A fraction of a second, with at most this number of digits.
    Fraction(usize),
    Offset,
    ZoneName,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Field {
    Year,
    Month,
    Day,
    DayOfYear,
    /// 0 to 23.
    Hour,
    /// 1 to 24.
    ClockHour,
    /// 0 to 11.
    HalfDayHour,
    /// 1 to 12.
    HalfDayClockHour,
    Minute,
    Second,
    /// 1 is Monday. The value is parsed but not used, because the date determines it.
    DayOfWeek,
}

#[derive(Default)]
struct ParsedFields {
    year: Option<i64>,
    month: Option<i64>,
    day: Option<i64>,
    day_of_year: Option<i64>,
    hour: i64,
    half_day_hour: Option<i64>,
    is_afternoon: bool,
    minute: i64,
    second: i64,
    micros: i64,
    offset_seconds: i64,
}

impl JodaPattern {
    /// Parses a pattern.
    ///
    /// # Errors
    /// A description of the invalid part.
    pub fn parse(pattern: &str) -> Result<JodaPattern, String> {
        let mut parts = Vec::new();
        let mut tokens = tokens(pattern).into_iter().map(|(_, token)| token).peekable();
        while let Some(token) = tokens.next() {
            match token {
                Token::Letters(letter, count) => {
                    parts.push(letter_part(letter, count, tokens.peek().is_some_and(is_number))?);
                }
                Token::Quoted(text) => push_literal(&mut parts, &text),
                Token::Other(character) => push_literal(&mut parts, &character.to_string()),
                Token::Unclosed(_) => return Err("a quote without an end".to_owned()),
            }
        }
        if parts.is_empty() {
            return Err("an empty pattern".to_owned());
        }
        Ok(JodaPattern { parts })
    }

    /// Parses the whole `text`. Returns microseconds since 1970.
    #[must_use]
    pub fn read(&self, text: &str) -> Option<i64> {
        let mut found = ParsedFields::default();
        let mut rest = text;
        for part in &self.parts {
            part.read(&mut rest, &mut found)?;
        }
        if rest.is_empty() { found.micros_since_1970() } else { None }
    }
}

fn letter_part(letter: char, length: usize, is_number_next: bool) -> Result<Part, String> {
    let number = |field, digits| Ok(Part::Number(field, digits));
    match letter {
        'y' | 'Y' if length == 2 => Ok(Part::TwoDigitYear),
        // The next digits belong to another field.
        'y' | 'Y' if is_number_next => number(Field::Year, length),
        'y' | 'Y' => number(Field::Year, YEAR_DIGITS_MAX),
        'M' if length < 3 => number(Field::Month, 2),
        'M' => Ok(Part::MonthName),
        'd' => number(Field::Day, 2),
        'D' => number(Field::DayOfYear, 3),
        'E' => Ok(Part::DayName),
        'e' => number(Field::DayOfWeek, 1),
        'a' => Ok(Part::HalfDay),
        'H' => number(Field::Hour, 2),
        'k' => number(Field::ClockHour, 2),
        'K' => number(Field::HalfDayHour, 2),
        'h' => number(Field::HalfDayClockHour, 2),
        'm' => number(Field::Minute, 2),
        's' => number(Field::Second, 2),
        'S' => Ok(Part::Fraction(length)),
        'Z' if length < 3 => Ok(Part::Offset),
        'z' | 'Z' => Ok(Part::ZoneName),
        'G' | 'C' | 'x' | 'w' => Err(format!("the letter {letter} cannot be read")),
        _ => Err(format!("unknown letter {letter}")),
    }
}

fn is_number(token: &Token) -> bool {
    match token {
        Token::Letters('M', count) => *count < 3,
        Token::Letters(letter, _) => "yYdDeHkKhmsS".contains(*letter),
        _ => false,
    }
}

fn push_literal(parts: &mut Vec<Part>, text: &str) {
    match parts.last_mut() {
        Some(Part::Literal(literal)) => literal.push_str(text),
        _ => parts.push(Part::Literal(text.to_owned())),
    }
}

impl Part {
    fn read(&self, rest: &mut &str, found: &mut ParsedFields) -> Option<()> {
        match self {
            Part::Literal(literal) => {
                let (start, after) = rest.split_at_checked(literal.len())?;
                *rest = start.eq_ignore_ascii_case(literal).then_some(after)?;
            }
            Part::Number(field, digits_max) => {
                let (value, _) = take_number(rest, YEAR_DIGITS_MAX.min(*digits_max))?;
                found.set(*field, value)?;
            }
            Part::TwoDigitYear => {
                let (value, digits) = take_number(rest, YEAR_DIGITS_MAX)?;
                let century = if value < TWO_DIGIT_FIRST { 2000 } else { 1900 };
                found.year = Some(if digits == 2 { century + value } else { value });
            }
            Part::MonthName => found.month = Some(take_name(rest, &MONTHS)? + 1),
            Part::DayName => drop(take_name(rest, &DAYS)?),
            Part::HalfDay => found.is_afternoon = take_name(rest, &["AM", "PM"])? == 1,
            Part::Fraction(digits_max) => {
                let count = rest.bytes().take(*digits_max).take_while(u8::is_ascii_digit).count();
                let (micros, digits) = take_number(&mut &**rest, count.min(6))?;
                (found.micros, *rest) = (micros * 10_i64.pow(6 - digits as u32), &rest[count..]);
            }
            Part::Offset => found.offset_seconds = take_offset(rest)?,
            Part::ZoneName => drop(take_name(rest, &["UTC", "GMT", "UT", "Z"])?),
        }
        Some(())
    }
}

impl ParsedFields {
    fn set(&mut self, field: Field, value: i64) -> Option<()> {
        let (low, high) = match field {
            Field::Year | Field::Month | Field::Day | Field::DayOfYear => (i64::MIN, i64::MAX),
            Field::Hour => (0, 23),
            Field::ClockHour => (1, 24),
            Field::HalfDayHour => (0, 11),
            Field::HalfDayClockHour => (1, 12),
            Field::Minute | Field::Second => (0, 59),
            Field::DayOfWeek => (1, 7),
        };
        if !(low..=high).contains(&value) {
            return None;
        }
        match field {
            Field::Year => self.year = Some(value),
            Field::Month => self.month = Some(value),
            Field::Day => self.day = Some(value),
            Field::DayOfYear => self.day_of_year = Some(value),
            Field::Hour | Field::ClockHour => self.hour = value % 24,
            Field::HalfDayHour | Field::HalfDayClockHour => self.half_day_hour = Some(value % 12),
            Field::Minute => self.minute = value,
            Field::Second => self.second = value,
            Field::DayOfWeek => {}
        }
        Some(())
    }

    fn micros_since_1970(&self) -> Option<i64> {
        let year = self.year.unwrap_or(1970);
        let day = match self.day_of_year {
            Some(day) => day_of_year(year, day)?,
            None => day_of(year, self.month.unwrap_or(1), self.day.unwrap_or(1))?,
        };
        let hour = match self.half_day_hour {
            Some(hour) => hour + if self.is_afternoon { 12 } else { 0 },
            None => self.hour,
        };
        let seconds = hour * 3600 + self.minute * 60 + self.second - self.offset_seconds;
        Some((day * DAY_MILLIS + seconds * 1_000) * 1_000 + self.micros)
    }
}

/// Takes `Z`, `+0130` or `+01:30`. Returns seconds.
fn take_offset(rest: &mut &str) -> Option<i64> {
    if let Some(after) = rest.strip_prefix('Z') {
        *rest = after;
        return Some(0);
    }
    let sign = if rest.starts_with('-') { -1 } else { 1 };
    *rest = rest.strip_prefix(['+', '-'])?;
    let (hours @ ..24, 2) = take_number(rest, 2)? else { return None };
    *rest = rest.strip_prefix(':').unwrap_or(rest);
    let (minutes @ ..60, 2) = take_number(rest, 2)? else { return None };
    Some(sign * (hours * 3_600 + minutes * 60))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn check(pattern: &str, text: &str, want: &str) {
        let found = match JodaPattern::parse(pattern) {
            Ok(pattern) => match pattern.read(text) {
                Some(micros) => jiff::Timestamp::from_microsecond(micros).unwrap().to_string(),
                None => "none".to_owned(),
            },
            Err(error) => error,
        };
        assert_eq!(found, want, "{pattern} on {text}");
    }

    #[test]
    fn patterns_read_timestamps() {
        check("yyyy-MM-dd'T'HH:mm:ss.SSSZ", "2017-02-07T15:13:01.392+0100", {
            "2017-02-07T14:13:01.392Z"
        });
        check("yyyy-MM-dd'T'HH:mm:ss.SSSZZ", "2017-02-07T15:13:01.39-08:00", {
            "2017-02-07T23:13:01.39Z"
        });
        check("yyyy-MM-dd'T'HH:mm:ssZ", "2017-02-07T15:13:01Z", "2017-02-07T15:13:01Z");
        check("yyyyMMddHHmmss", "20170207151301", "2017-02-07T15:13:01Z");
        check("yyyyMMddHHmmssSSS", "20170207151301042", "2017-02-07T15:13:01.042Z");
        check("dd/MMM/yyyy:HH:mm:ss Z", "07/Feb/2017:15:13:01 +0000", "2017-02-07T15:13:01Z");
        check("EEE, dd MMMM yyyy HH:mm:ss z", "Tue, 07 february 2017 15:13:01 GMT", {
            "2017-02-07T15:13:01Z"
        });
        check("EEE MMM dd HH:mm:ss z yyyy", "Tuesday May 7 15:13:01 UTC 2024", {
            "2024-05-07T15:13:01Z"
        });
        check("M/d/yy h:mm a", "2/7/17 3:13 PM", "2017-02-07T15:13:00Z");
        check("M/d/yy h:mm a", "2/7/1917 12:13 am", "1917-02-07T00:13:00Z");
        check("yy", "69", "2069-01-01T00:00:00Z");
        check("yy", "70", "1970-01-01T00:00:00Z");
        check("yyyy-DDD", "2024-060", "2024-02-29T00:00:00Z");
        check("yyyy-MM-dd kk", "2024-02-29 24", "2024-02-29T00:00:00Z");
        check("yyyy-MM-dd K a e", "2024-02-29 11 PM 4", "2024-02-29T23:00:00Z");
        check("HH 'o''clock'", "15 o'clock", "1970-01-01T15:00:00Z");
        check("yyyy''MM", "2024'05", "2024-05-01T00:00:00Z");
        check("yyyy年MM月", "2024年05月", "2024-05-01T00:00:00Z");
        check("SSSSSSSSS", "123456789", "1970-01-01T00:00:00.123456Z");
    }

    #[test]
    fn texts_that_do_not_match_the_pattern_are_refused() {
        check("yyyy-MM-dd", "2017-02-07 ", "none");
        check("yyyy-MM-dd", "2017-02", "none");
        check("yyyy-MM-dd", "2017-02-30", "none");
        check("yyyy-MM-dd", "12017-02-07", "none");
        check("yyyy-MM-dd", "-2017-02-07", "none");
        check("HH", "24", "none");
        check("HH", "123", "none");
        check("hh a", "13 PM", "none");
        check("MMM", "Fex", "none");
        check("z", "CET", "none");
        check("Z", "+25:00", "none");
        check("SSS", "1234", "none");
        check("yyyy é", "2017 \u{e8}", "none");
    }

    #[test]
    fn invalid_patterns_are_refused() {
        check("", "", "an empty pattern");
        check("xxxx-ww", "", "the letter x cannot be read");
        check("yyyy GG", "", "the letter G cannot be read");
        check("yyyy-bb", "", "unknown letter b");
        check("yyyy 'at", "", "a quote without an end");
    }

    proptest! {
        #[test]
        fn any_pattern_and_text_are_handled(
            pattern in "[yYMdDEeaHkKhmsSZz'/: -é]{1,24}",
            text in "[0-9APMaeb:/ +-é']{0,24}",
        ) {
            if let Ok(pattern) = JodaPattern::parse(&pattern) {
                let _ = pattern.read(&text);
            }
        }
    }
}
