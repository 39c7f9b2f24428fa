//! Functions between times, texts and numbers.

use super::strict_functions;
use crate::expression::datetime::Compiled;
use crate::expression::{Fault, Function};
use crate::time::{Formatter, Pattern, parse_leniently};

/// The years 0 to 9999.
const MILLIS: std::ops::Range<f64> = -62_167_219_200_000.0..253_402_300_800_000.0;

/// `TO_TIMESTAMP(text, pattern)`. A text that does not match can still have the form of SQL, and is otherwise NULL.
pub(crate) static TO_TIMESTAMP: Function = Function {
    name: "TO_TIMESTAMP",
    run: |arguments| {
        let (texts, patterns) = (arguments.texts(0), arguments.texts(1));
        let mut compiled = Compiled::new(Formatter::parse);
        arguments.collect_longs(|row| {
            let Some((text, pattern)) = texts.get(row).zip(patterns.get(row)) else {
                return Ok(None);
            };
            Ok(compiled.get(pattern)?.read(text).or_else(|| parse_leniently(text)))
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
        let (texts, patterns) = (arguments.texts(0), arguments.texts(1));
        let mut compiled = Compiled::new(Pattern::parse);
        arguments.collect_longs(|row| match texts.get(row).zip(patterns.get(row)) {
            Some((text, pattern)) => Ok::<_, Fault>(compiled.get(pattern)?.read_leniently(text)),
            None => Ok(None),
        })
    },
};

/// `UNIX_TIMESTAMP(text, pattern)`: the smallest number if the text does not match.
pub(crate) static UNIX_TIMESTAMP: Function = Function {
    name: "UNIX_TIMESTAMP",
    run: |arguments| {
        let (texts, patterns) = (arguments.texts(0), arguments.texts(1));
        let mut compiled = Compiled::new(Pattern::parse);
        arguments.collect_longs(|row| {
            let Some((text, pattern)) = texts.get(row).zip(patterns.get(row)) else {
                return Ok(None);
            };
            let time = compiled.get(pattern)?.read_leniently(text);
            Ok(Some(time.map_or(i64::MIN, |millis| millis / 1_000)))
        })
    },
};

strict_functions! {
    /// The time that is a number of units of this length after the start of 1970. Doubles are exact in the range of years.
    TO_TIMESTAMP_LTZ(count: doubles, millis: doubles) -> collect_longs {
        Some(count * millis).filter(|time| MILLIS.contains(time)).map(|time| time as i64)
    };
}
