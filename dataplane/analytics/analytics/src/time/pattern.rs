//! The date patterns of Java's `SimpleDateFormat`, such as `yyyy-MM-dd HH:mm:ss`.
//!
//! Text after the last field is ignored, and missing fields have their first value.

use model::calendar::{date_of, days_before};
use model::date_pattern::{Token, tokens};

use super::{DAY_MILLIS, Parts};
use crate::zone::Zone;

pub(super) const MONTHS: [&str; 12] = [
    "January",
    "February",
    "March",
    "April",
    "May",
    "June",
    "July",
    "August",
    "September",
    "October",
    "November",
    "December",
];
pub(super) const DAYS: [&str; 7] =
    ["Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday"];
/// The letters with a meaning.
pub(crate) const LETTERS: &str = "GyYMdHhKkmsSaEuDwWFzZX";
/// Names of time zones, with their hours after UTC.
const ZONES: [(&str, i64); 13] = [
    ("UTC", 0),
    ("GMT", 0),
    ("Z", 0),
    ("CET", 1),
    ("CEST", 2),
    ("EST", -5),
    ("EDT", -4),
    ("CST", -6),
    ("CDT", -5),
    ("MST", -7),
    ("MDT", -6),
    ("PST", -8),
    ("PDT", -7),
];
/// The largest number of times that a letter is repeated.
const REPEATED_MAX: usize = 20;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Pattern(Vec<PatternPart>);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum PatternPart {
    /// A letter, and how often it is repeated.
    Field(char, usize),
    Text(String),
    /// `[` and `]`, which only a [`Formatter`](super::Formatter) has.
    OptionalStart,
    OptionalEnd,
}

impl Pattern {
    /// # Errors
    /// Returns the letter that has no meaning.
    pub(crate) fn parse(text: &str) -> Result<Pattern, char> {
        Pattern::parts(text, LETTERS, false).map(Pattern)
    }

    pub(super) fn parts(
        text: &str,
        letters: &str,
        has_optional_parts: bool,
    ) -> Result<Vec<PatternPart>, char> {
        let mut parts: Vec<PatternPart> = Vec::new();
        for (_, token) in tokens(text) {
            let part = match token {
                Token::Letters(letter, _) if !letters.contains(letter) => return Err(letter),
                Token::Letters(letter, count) => {
                    PatternPart::Field(letter, count.min(REPEATED_MAX))
                }
                Token::Other('[') if has_optional_parts => PatternPart::OptionalStart,
                Token::Other(']') if has_optional_parts => PatternPart::OptionalEnd,
                Token::Other(character) => PatternPart::Text(character.into()),
                Token::Unclosed(text) if text.is_empty() => continue,
                Token::Quoted(text) | Token::Unclosed(text) => PatternPart::Text(text),
            };
            match (parts.last_mut(), part) {
                (Some(PatternPart::Text(before)), PatternPart::Text(text)) => {
                    before.push_str(&text)
                }
                (_, part) => parts.push(part),
            }
        }
        Ok(parts)
    }

    /// Reads a time. Returns `None` if the text does not match.
    pub(crate) fn read(&self, text: &str) -> Option<i64> {
        self.read_checked(text).filter(|(_, is_valid)| *is_valid).map(|(millis, _)| millis)
    }

    /// As [`read`](Self::read), but a part beyond its range counts on, so that February 30 is in March.
    pub(crate) fn read_leniently(&self, text: &str) -> Option<i64> {
        self.read_checked(text).map(|(millis, _)| millis)
    }

    /// The time, and whether all parts are within their ranges.
    fn read_checked(&self, text: &str) -> Option<(i64, bool)> {
        let mut rest = text;
        let mut parts = Parts::START;
        let (mut is_afternoon, mut is_day_of_year, mut zone_millis) = (false, false, 0);
        for (at, part) in self.0.iter().enumerate() {
            let (letter, count) = match part {
                PatternPart::Text(text) => {
                    rest = rest.strip_prefix(text.as_str())?;
                    continue;
                }
                PatternPart::Field(letter, count) => (*letter, *count),
                PatternPart::OptionalStart | PatternPart::OptionalEnd => continue,
            };
            rest = rest.trim_start_matches([' ', '\t']);
            match letter {
                'M' if 3 <= count => parts.month = take_name(&mut rest, &MONTHS)? + 1,
                'E' => drop(take_name(&mut rest, &DAYS)?),
                'G' => drop(take_name(&mut rest, &["AD"])?),
                'a' => is_afternoon = take_name(&mut rest, &["AM", "PM"])? == 1,
                'z' | 'Z' | 'X' => zone_millis = take_zone(&mut rest)?,
                _ => {
                    // Without a separator, the number of letters is the number of digits.
                    let is_followed = matches!(self.0.get(at + 1), Some(PatternPart::Field(..)));
                    let digits_max = if is_followed { count } else { 18 };
                    let (number, digits) = take_number(&mut rest, digits_max)?;
                    match letter {
                        // Two digits are a year of this century or the end of the last one.
                        'y' | 'Y' if count <= 2 && digits == 2 => {
                            parts.year = number + if number < 50 { 2000 } else { 1900 };
                        }
                        'y' | 'Y' => parts.year = number,
                        'M' => parts.month = number,
                        'd' => parts.day = number,
                        'D' => {
                            (parts.month, parts.day) = (1, number);
                            is_day_of_year = true;
                        }
                        'H' => parts.hour = number,
                        'k' => parts.hour = number % 24,
                        'K' => parts.hour = number,
                        'h' => parts.hour = number % 12,
                        'm' => parts.minute = number,
                        's' => parts.second = number,
                        'S' => parts.milli = number,
                        // Weeks and days of weeks do not determine a date.
                        _ => {}
                    }
                }
            }
        }
        parts.hour += if is_afternoon { 12 } else { 0 };
        let millis = parts.millis()?;
        // The day of the year is the only part that counts on into other months.
        let is_valid = Parts::of(millis) == parts || is_day_of_year && parts.day <= 366;
        Some((millis.checked_sub(zone_millis)?, is_valid))
    }

    pub(crate) fn has_zone(&self) -> bool {
        self.0.iter().any(|part| matches!(part, PatternPart::Field('z' | 'Z' | 'X', _)))
    }

    pub(crate) fn write(&self, millis: i64) -> String {
        self.write_in(millis, None)
    }

    /// Writes an instant as clocks in a zone show it. `None` is UTC.
    pub(crate) fn write_in(&self, instant: i64, zone: Option<&Zone>) -> String {
        write_parts(&self.0, instant, zone, field)
    }
}

pub(super) fn write_parts(
    pattern: &[PatternPart],
    instant: i64,
    zone: Option<&Zone>,
    field: fn(&Parts, i64, char, usize) -> String,
) -> String {
    let millis = zone.map_or(instant, |zone| zone.local(instant));
    let (parts, mut out) = (Parts::of(millis), String::new());
    for part in pattern {
        match (part, zone) {
            (PatternPart::Text(text), _) => out.push_str(text),
            (PatternPart::Field(letter @ ('z' | 'Z' | 'X' | 'x'), count), Some(zone)) => {
                out += &zone_field(zone, instant, *letter, *count);
            }
            (PatternPart::Field(letter, count), _) => {
                out += &field(&parts, millis, *letter, *count)
            }
            (PatternPart::OptionalStart | PatternPart::OptionalEnd, _) => {}
        }
    }
    out
}

fn zone_field(zone: &Zone, instant: i64, letter: char, count: usize) -> String {
    let offset = zone.offset(instant) / 60_000;
    let (sign, hours, minutes) =
        (if offset < 0 { '-' } else { '+' }, offset.abs() / 60, offset.abs() % 60);
    let with_colon = format!("{sign}{hours:02}:{minutes:02}");
    match (letter, count) {
        ('X', _) if offset == 0 => "Z".to_owned(),
        ('z', _) => zone.abbreviation(instant).unwrap_or_else(|| format!("GMT{with_colon}")),
        ('X' | 'x', 1) if minutes == 0 => format!("{sign}{hours:02}"),
        ('X' | 'x', 3 | 5) | ('Z', 5) => with_colon,
        _ => format!("{sign}{hours:02}{minutes:02}"),
    }
}

pub(super) fn field(parts: &Parts, millis: i64, letter: char, count: usize) -> String {
    let days = millis.div_euclid(DAY_MILLIS);
    // From 0 for Monday; 1970-01-01 was a Thursday.
    let weekday = (days + 3).rem_euclid(7);
    let name = |names: &[&str], at: i64| {
        let name = names[usize::try_from(at).unwrap_or(0)];
        if 4 <= count { name.to_owned() } else { name[..3].to_owned() }
    };
    let day_of_year = days - days_before(parts.year, 1) + 1;
    // Java's weeks of the USA begin on Sunday, and the week with the first day is the first one.
    let week = |day: i64| (day - 1 + (weekday + 1 - (day - 1)).rem_euclid(7)) / 7 + 1;
    // The last days of a year can be in the first week of the next one, which ends on Saturday.
    let year_of_week = date_of(days + 6 - (weekday + 1) % 7).0;
    let number = match letter {
        'y' if count == 2 => parts.year.rem_euclid(100),
        'y' => parts.year,
        'Y' if count == 2 => year_of_week.rem_euclid(100),
        'Y' => year_of_week,
        'M' if 3 <= count => return name(&MONTHS, parts.month - 1),
        'M' => parts.month,
        'E' => return name(&DAYS, weekday),
        'a' => return if parts.hour < 12 { "AM" } else { "PM" }.to_owned(),
        'G' => return "AD".to_owned(),
        'z' => return if count < 4 { "UTC" } else { "Coordinated Universal Time" }.to_owned(),
        'Z' => return "+0000".to_owned(),
        'X' => return "Z".to_owned(),
        'd' => parts.day,
        'D' => day_of_year,
        'H' => parts.hour,
        'k' => (parts.hour + 23) % 24 + 1,
        'K' => parts.hour % 12,
        'h' => (parts.hour + 11) % 12 + 1,
        'm' => parts.minute,
        's' => parts.second,
        'S' => parts.milli,
        'u' => weekday + 1,
        'w' if year_of_week != parts.year => 1,
        'w' => week(day_of_year),
        'W' => week(parts.day),
        _ => (parts.day - 1) / 7 + 1,
    };
    format!("{number:0count$}")
}

pub(super) fn take_number(rest: &mut &str, digits_max: usize) -> Option<(i64, usize)> {
    let digits = rest.bytes().take(digits_max).take_while(u8::is_ascii_digit).count();
    let number = rest[..digits].parse().ok()?;
    *rest = &rest[digits..];
    Some((number, digits))
}

/// Takes a name, whole or its first three letters, and returns its position.
fn take_name(rest: &mut &str, names: &[&str]) -> Option<i64> {
    let found = names.iter().zip(0..).find_map(|(name, at)| {
        let forms = [*name, &name[..name.len().min(3)]];
        let is_next = |form: &&str| {
            rest.get(..form.len()).is_some_and(|start| start.eq_ignore_ascii_case(form))
        };
        forms.into_iter().find(is_next).map(|form| (at, form.len()))
    });
    let (at, length) = found?;
    *rest = &rest[length..];
    Some(at)
}

/// Takes a name such as `UTC`, or `+01`, `+0100`, `+01:00` or `GMT+01:00`, and returns the difference to UTC.
pub(super) fn take_zone(rest: &mut &str) -> Option<i64> {
    if let Some((name, hours)) = ZONES.iter().find(|(name, _)| rest.starts_with(name)) {
        *rest = &rest[name.len()..];
        if *name != "GMT" || !rest.starts_with(['+', '-']) {
            return Some(hours * 3_600_000);
        }
    }
    let sign = if rest.starts_with('-') { -1 } else { 1 };
    *rest = rest.strip_prefix(['+', '-'])?;
    let (hours, _) = take_number(rest, 2)?;
    *rest = rest.strip_prefix(':').unwrap_or(rest);
    let minutes = take_number(rest, 2).map_or(0, |(minutes, _)| minutes);
    Some(sign * (hours * 60 + minutes) * 60_000)
}

#[cfg(test)]
mod tests {
    use crate::time::{parse, timestamp_text};

    use super::*;

    #[test]
    fn fields_are_read_in_their_order() {
        for (pattern, text, want) in [
            ("yyyy-MM-dd", "2009-09-16 03:15:24", "2009-09-16 00:00:00.000"),
            ("yyyy-hh-mm", "2009-09-16", "2009-01-01 09:16:00.000"),
            ("yyyyMMddHHmmss", "20240506121524", "2024-05-06 12:15:24.000"),
            ("dd MMMM yy h:mm a", "6 may 24 1:05 pm", "2024-05-06 13:05:00.000"),
            ("dd/MMM/yyyy:HH:mm:ss Z", "06/May/2024:00:07:05 +0130", "2024-05-05 22:37:05.000"),
            ("yyyy-MM-dd'T'HH", "2024-05-06T07", "2024-05-06 07:00:00.000"),
        ] {
            let read = Pattern::parse(pattern).unwrap().read(text);
            assert_eq!(read.map(timestamp_text).as_deref(), Some(want), "{pattern}");
        }
        for text in ["May 2024", "2024-13", "2024-00"] {
            assert_eq!(Pattern::parse("yyyy-MM").unwrap().read(text), None);
        }
        assert_eq!(Pattern::parse("yyyy b"), Err('b'));
    }

    #[test]
    fn fields_are_written_as_in_java() {
        let time = parse("2024-05-06 13:05:07.089").unwrap();
        for (pattern, want) in [
            ("yyyy-MM-dd'T'HH:mm:ss.SSS'Z'", "2024-05-06T13:05:07.089Z"),
            ("EEE, d MMM yy h:mm a", "Mon, 6 May 24 1:05 PM"),
            ("EEEE MMMM D u k K", "Monday May 127 1 13 1"),
            ("w W", "19 2"),
        ] {
            assert_eq!(Pattern::parse(pattern).unwrap().write(time), want, "{pattern}");
        }
    }
}
