//! Functions between times, texts and numbers.

use arrow_array::ArrayRef;
use date_pattern::{DateTimeFormatter, Moment, SimpleDateFormat};

use super::calendar::zone_at;
use super::strict_functions;
use crate::expression::arguments::Arguments;
use crate::expression::datetime::Compiled;
use crate::expression::{Fault, Function};
use crate::time::{DAY_MILLIS, parse_leniently, timestamp_text};

/// The years 0 to 9999.
const MILLIS: std::ops::Range<f64> = -62_167_219_200_000.0..253_402_300_800_000.0;

/// `TO_TIMESTAMP(text, pattern)`. A text that does not match can still have the form of SQL, and is otherwise NULL.
pub(crate) static TO_TIMESTAMP: Function = Function {
    name: "TO_TIMESTAMP",
    run: |arguments| {
        read_texts(arguments, DateTimeFormatter::parse, |pattern, text| {
            pattern.read(text).or_else(|| parse_leniently(text))
        })
    },
};

/// `TO_DATE(text, pattern)`
pub(crate) static TO_DATE: Function = Function {
    name: "TO_DATE",
    run: |arguments| {
        read_texts(arguments, SimpleDateFormat::parse, |pattern, text| {
            pattern.read_leniently(text).map(|time| time / DAY_MILLIS * DAY_MILLIS)
        })
    },
};

/// `DATE_FORMAT(time, pattern)`, with the zone if the time is an instant.
pub(crate) static DATE_FORMAT: Function = Function {
    name: "DATE_FORMAT",
    run: |arguments| write_texts(arguments, DateTimeFormatter::parse, DateTimeFormatter::write),
};

/// The same for a pattern of `SimpleDateFormat`.
pub(crate) static WRITE_TIME: Function = Function {
    name: "WRITE_TIME",
    run: |arguments| write_texts(arguments, SimpleDateFormat::parse, SimpleDateFormat::write),
};

/// The time of a text in a pattern of `SimpleDateFormat`, or NULL.
pub(crate) static READ_LENIENTLY: Function = Function {
    name: "READ_LENIENTLY",
    run: |arguments| {
        read_texts(arguments, SimpleDateFormat::parse, |pattern, text| pattern.read_leniently(text))
    },
};

/// `UNIX_TIMESTAMP(text, pattern)`, and the zone of texts without one: the smallest number if the text does not match.
pub(crate) static UNIX_TIMESTAMP: Function = Function {
    name: "UNIX_TIMESTAMP",
    run: |arguments| {
        let zone = zone_at(arguments, 2);
        read_texts(arguments, SimpleDateFormat::parse, |pattern, text| {
            let zone = zone.as_ref().filter(|_| !pattern.has_zone());
            let instant = |time| zone.map_or(time, |zone| zone.later_instant(time));
            Some(pattern.read_leniently(text).map_or(i64::MIN, |time| instant(time) / 1_000))
        })
    },
};

strict_functions! {
    /// `2024-05-06T10:00:00.5`
    ISO_TEXT(time: longs) -> collect_texts {
        Some(timestamp_text(time).replace(' ', "T").trim_end_matches('0').trim_end_matches('.').to_owned())
    };
    /// The time that is a number of units of this length after the start of 1970. Doubles are exact in the range of years.
    TO_TIMESTAMP_LTZ(count: doubles, millis: doubles) -> collect_longs {
        Some(count * millis).filter(|time| MILLIS.contains(time)).map(|time| time as i64)
    };
}

/// Writes each time of the first argument with the pattern in the second one.
fn write_texts<P>(
    arguments: &Arguments<'_>,
    parse: fn(&str) -> Result<P, char>,
    write: fn(&P, &Moment, &mut String),
) -> Result<ArrayRef, Fault> {
    let (times, patterns, zone) = (arguments.longs(0), arguments.texts(1), zone_at(arguments, 2));
    let mut compiled = Compiled::new(parse);
    // Consecutive rows are mostly in the same second, and then have the same text.
    let (mut last, mut text) = (None, String::new());
    arguments.collect_texts(|row| {
        let Some((time, pattern)) = times.get(row).zip(patterns.get(row)) else { return Ok(None) };
        let has_fraction = pattern.bytes().any(|letter| b"SnNA".contains(&letter));
        let shown = Some((if has_fraction { time } else { time.div_euclid(1_000) }, pattern));
        if shown != last {
            let moment = zone.as_ref().map_or_else(|| Moment::in_utc(time), |it| it.moment(time));
            text.clear();
            write(compiled.get(pattern)?, &moment, &mut text);
            last = shown;
        }
        Ok(Some(text.clone()))
    })
}

/// Reads each text of the first argument with the pattern in the second one.
fn read_texts<P>(
    arguments: &Arguments<'_>,
    parse: fn(&str) -> Result<P, char>,
    read: impl Fn(&P, &str) -> Option<i64>,
) -> Result<ArrayRef, Fault> {
    let (texts, patterns) = (arguments.texts(0), arguments.texts(1));
    let mut compiled = Compiled::new(parse);
    arguments.collect_longs(|row| match texts.get(row).zip(patterns.get(row)) {
        Some((text, pattern)) => Ok(read(compiled.get(pattern)?, text)),
        None => Ok(None),
    })
}
