//! Functions between times, texts and numbers.

use arrow_array::ArrayRef;

use super::strict_functions;
use crate::expression::arguments::Arguments;
use crate::expression::datetime::Compiled;
use crate::expression::{Fault, Function};
use crate::time::{DAY_MILLIS, Formatter, Pattern, parse_leniently, timestamp_text};

/// The years 0 to 9999.
const MILLIS: std::ops::Range<f64> = -62_167_219_200_000.0..253_402_300_800_000.0;

/// `TO_TIMESTAMP(text, pattern)`. A text that does not match can still have the form of SQL, and is otherwise NULL.
pub(crate) static TO_TIMESTAMP: Function = Function {
    name: "TO_TIMESTAMP",
    run: |arguments| {
        read_texts(arguments, Formatter::parse, |pattern, text| {
            pattern.read(text).or_else(|| parse_leniently(text))
        })
    },
};

/// `TO_DATE(text, pattern)`
pub(crate) static TO_DATE: Function = Function {
    name: "TO_DATE",
    run: |arguments| {
        read_texts(arguments, Pattern::parse, |pattern, text| {
            pattern.read_leniently(text).map(|time| time / DAY_MILLIS * DAY_MILLIS)
        })
    },
};

/// `DATE_FORMAT(time, pattern)`
pub(crate) static DATE_FORMAT: Function = Function {
    name: "DATE_FORMAT",
    run: |arguments| {
        let (times, patterns) = (arguments.longs(0), arguments.texts(1));
        let mut compiled = Compiled::new(Formatter::parse);
        arguments.collect_texts(|row| {
            let pair = times.get(row).zip(patterns.get(row));
            pair.map(|(time, pattern)| Ok(compiled.get(pattern)?.write(time))).transpose()
        })
    },
};

/// The time of a text in a pattern of `SimpleDateFormat`, or NULL.
pub(crate) static READ_LENIENTLY: Function = Function {
    name: "READ_LENIENTLY",
    run: |arguments| {
        read_texts(arguments, Pattern::parse, |pattern, text| pattern.read_leniently(text))
    },
};

/// `UNIX_TIMESTAMP(text, pattern)`: the smallest number if the text does not match.
pub(crate) static UNIX_TIMESTAMP: Function = Function {
    name: "UNIX_TIMESTAMP",
    run: |arguments| {
        read_texts(arguments, Pattern::parse, |pattern, text| {
            Some(pattern.read_leniently(text).map_or(i64::MIN, |millis| millis / 1_000))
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
