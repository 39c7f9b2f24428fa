//! Reads times like `strptime` of the C library, which jq uses. Time zones are read and ignored.

use jiff::civil::Date;

use super::value::{Error, Value, ValueR};

const MONTHS: [&str; 12] = [
    "january",
    "february",
    "march",
    "april",
    "may",
    "june",
    "july",
    "august",
    "september",
    "october",
    "november",
    "december",
];
const DAYS: [&str; 7] =
    ["sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"];

/// The parts of a time that formats can name.
struct Parts {
    year: i16,
    /// From 1.
    month: i8,
    day: i8,
    /// From 1. Replaces the month and the day.
    day_of_year: Option<i16>,
    hour: i8,
    is_afternoon: Option<bool>,
    minute: i8,
    second: i8,
}

/// Returns the array that jq calls broken down time.
pub(super) fn parse(text: &str, format: &str) -> ValueR {
    let mismatch =
        || Error::str(format_args!("date \"{text}\" does not match format \"{format}\""));
    let mut parts = Parts {
        year: 1900,
        month: 1,
        day: 1,
        day_of_year: None,
        hour: 0,
        is_afternoon: None,
        minute: 0,
        second: 0,
    };
    let rest = read(text, format, &mut parts).ok_or_else(mismatch)?;
    if !rest.is_empty() {
        return Err(mismatch());
    }
    let hour = match parts.is_afternoon {
        Some(is_afternoon) => parts.hour % 12 + if is_afternoon { 12 } else { 0 },
        None => parts.hour,
    };
    let date = match parts.day_of_year {
        Some(day) => {
            let start = Date::new(parts.year, 1, 1);
            start.and_then(|start| start.checked_add(jiff::Span::new().days(day - 1)))
        }
        None => Date::new(parts.year, parts.month, parts.day),
    };
    let date = date.map_err(|_| mismatch())?;
    let numbers = [
        i64::from(date.year()),
        i64::from(date.month()) - 1,
        i64::from(date.day()),
        i64::from(hour),
        i64::from(parts.minute),
        i64::from(parts.second),
        i64::from(date.weekday().to_sunday_zero_offset()),
        i64::from(date.day_of_year()) - 1,
    ];
    Ok(numbers.into_iter().map(|number| Value::from(number as isize)).collect())
}

/// Reads `text` by `format`, and returns the rest.
fn read<'t>(mut text: &'t str, format: &str, parts: &mut Parts) -> Option<&'t str> {
    let mut format = format.chars();
    while let Some(sign) = format.next() {
        if sign.is_whitespace() {
            text = text.trim_start();
            continue;
        }
        if sign != '%' {
            text = text.strip_prefix(sign)?;
            continue;
        }
        // `E` and `O` ask for the signs of a language.
        let directive =
            format.find(|sign| !matches!(sign, 'E' | 'O' | '-' | '_' | '0' | '^' | '#'))?;
        text = match directive {
            '%' => text.strip_prefix('%')?,
            'n' | 't' => text.trim_start(),
            'Y' => number(text, 4, 0..=9_999, &mut parts.year)?,
            'C' => {
                let mut century = 0;
                let rest = number(text, 2, 0..=99, &mut century)?;
                parts.year = century * 100 + parts.year % 100;
                rest
            }
            'y' => {
                let mut year = 0;
                let rest = number(text, 2, 0..=99, &mut year)?;
                parts.year = if year < 69 { 2_000 + year } else { 1_900 + year };
                rest
            }
            'm' => small(text, 1..=12, &mut parts.month)?,
            'd' | 'e' => small(text, 1..=31, &mut parts.day)?,
            'j' => {
                let mut day = 0;
                let rest = number(text, 3, 1..=366, &mut day)?;
                parts.day_of_year = Some(day);
                rest
            }
            'H' | 'k' => small(text, 0..=23, &mut parts.hour)?,
            'I' | 'l' => small(text, 1..=12, &mut parts.hour)?,
            'M' => small(text, 0..=59, &mut parts.minute)?,
            'S' => small(text, 0..=60, &mut parts.second)?,
            'p' | 'P' => {
                let (start, rest) = text.trim_start().split_at_checked(2)?;
                parts.is_afternoon = Some(match start.to_ascii_lowercase().as_str() {
                    "am" => false,
                    "pm" => true,
                    _ => return None,
                });
                rest
            }
            'b' | 'B' | 'h' => {
                let (index, rest) = name(text, &MONTHS)?;
                parts.month = i8::try_from(index + 1).ok()?;
                rest
            }
            'a' | 'A' => name(text, &DAYS)?.1,
            // The number of a day in the week, or of a week, does not determine the date.
            'u' | 'w' | 'U' | 'W' | 'V' | 'g' => number(text, 2, 0..=99, &mut 0)?,
            'D' => read(text, "%m/%d/%y", parts)?,
            'F' => read(text, "%Y-%m-%d", parts)?,
            'R' => read(text, "%H:%M", parts)?,
            'T' => read(text, "%H:%M:%S", parts)?,
            'r' => read(text, "%I:%M:%S %p", parts)?,
            'c' => read(text, "%a %b %e %H:%M:%S %Y", parts)?,
            's' => seconds(text, parts)?,
            'z' => zone(text.trim_start())?,
            'Z' => text.trim_start().trim_start_matches(|sign: char| !sign.is_whitespace()),
            _ => return None,
        };
    }
    Some(text)
}

/// Reads a number of at most `digits_max` digits.
fn number<'t>(
    text: &'t str,
    digits_max: usize,
    range: std::ops::RangeInclusive<i16>,
    into: &mut i16,
) -> Option<&'t str> {
    let text = text.trim_start_matches(' ');
    let digits = text.bytes().take(digits_max).take_while(u8::is_ascii_digit).count();
    let (digits, rest) = text.split_at(digits);
    *into = digits.parse().ok().filter(|number| range.contains(number))?;
    Some(rest)
}

/// Reads a number of at most two digits.
fn small<'t>(
    text: &'t str,
    range: std::ops::RangeInclusive<i16>,
    into: &mut i8,
) -> Option<&'t str> {
    let mut found = 0;
    let rest = number(text, 2, range, &mut found)?;
    *into = i8::try_from(found).ok()?;
    Some(rest)
}

/// Reads one of the names, or its first three letters.
fn name<'t>(text: &'t str, names: &[&str]) -> Option<(usize, &'t str)> {
    let text = text.trim_start();
    let starts_with =
        |name: &str| text.get(..name.len()).is_some_and(|start| start.eq_ignore_ascii_case(name));
    names.iter().enumerate().find_map(|(index, name)| {
        let found = [*name, &name[..3]].into_iter().find(|name| starts_with(name))?;
        Some((index, &text[found.len()..]))
    })
}

/// Reads a Unix time.
fn seconds<'t>(text: &'t str, parts: &mut Parts) -> Option<&'t str> {
    let end = text.find(|sign: char| !sign.is_ascii_digit()).unwrap_or(text.len());
    let time = jiff::Timestamp::from_second(text[..end].parse().ok()?).ok()?;
    let time = jiff::tz::Offset::UTC.to_datetime(time);
    (parts.year, parts.month, parts.day) = (time.year(), time.month(), time.day());
    (parts.hour, parts.minute, parts.second) = (time.hour(), time.minute(), time.second());
    Some(&text[end..])
}

/// Skips `Z`, `+hh`, `+hhmm` or `+hh:mm`.
fn zone(text: &str) -> Option<&str> {
    if let Some(rest) = text.strip_prefix('Z') {
        return Some(rest);
    }
    let two_digits =
        |text: &str| text.len() >= 2 && text.as_bytes()[..2].iter().all(u8::is_ascii_digit);
    let rest =
        text.strip_prefix(['+', '-']).filter(|rest| two_digits(rest)).map(|rest| &rest[2..])?;
    let minutes = rest.strip_prefix(':').unwrap_or(rest);
    Some(if two_digits(minutes) { &minutes[2..] } else { rest })
}
