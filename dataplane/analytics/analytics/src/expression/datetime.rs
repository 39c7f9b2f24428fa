//! Functions of dates, times and intervals, which are milliseconds.

use arrow_array::{ArrayRef, Decimal128Array, Int64Array};
use date_pattern::{Moment, SimpleDateFormat};
use model::calendar::TimeParts;
use std::sync::Arc;

use super::arguments::Arguments;
use super::digits::too_large;
use super::{Fault, Function, quoted};
use crate::time::{self, time_of_day};
use crate::types::{Type, Unit};

/// `FLOOR(time TO unit)`. The second argument is the position of the unit in [`UNITS`].
pub(crate) static FLOOR: Function =
    Function { name: "FLOOR TO", run: |arguments| to_unit(arguments, time::floor) };
pub(crate) static CEIL: Function = Function {
    name: "CEIL TO",
    run: |arguments| match arguments.kind {
        // The end of the last hour is the start of the day.
        Type::Time => to_unit(arguments, |millis, unit| time::ceil(millis, unit).map(time_of_day)),
        _ => to_unit(arguments, time::ceil),
    },
};
/// `EXTRACT(unit FROM time)`, for all units except seconds.
pub(crate) static EXTRACT: Function = Function {
    name: "EXTRACT",
    run: |arguments| {
        to_unit(arguments, |millis, unit| {
            let parts = TimeParts::of(millis);
            Some(match unit {
                Unit::Year => parts.year,
                Unit::Month => parts.month,
                Unit::Day => parts.day,
                Unit::Hour => parts.hour,
                Unit::Minute => parts.minute,
                Unit::Second => parts.second,
            })
        })
    },
};
/// `EXTRACT(SECOND FROM time)`, with milliseconds.
pub(crate) static EXTRACT_SECOND: Function = Function {
    name: "EXTRACT SECOND",
    run: |arguments| seconds(arguments, |it| it.rem_euclid(60_000)),
};
/// The same for an interval, which can be negative.
pub(crate) static EXTRACT_SECOND_OF_INTERVAL: Function =
    Function { name: "EXTRACT SECOND", run: |arguments| seconds(arguments, |it| it % 60_000) };
/// The same for an interval whose first unit is SECOND, so that it has no limit.
pub(crate) static ALL_SECONDS: Function =
    Function { name: "EXTRACT SECOND", run: |arguments| seconds(arguments, |it| it) };
/// `CHAR_TO_TIMESTAMP(pattern, text)`
pub(crate) static READ: Function = Function {
    name: "CHAR_TO_TIMESTAMP",
    run: |arguments| {
        let (patterns, texts) = (arguments.texts(0), arguments.texts(1));
        let mut compiled = Compiled::new(SimpleDateFormat::parse);
        arguments.collect::<Int64Array, _>(|row| {
            let Some((pattern, text)) = patterns.get(row).zip(texts.get(row)) else {
                return Ok(None);
            };
            let read = compiled.get(pattern)?.read(text);
            read.map(Some).ok_or_else(|| {
                Fault::new(format!("{} does not match {}", quoted(text), quoted(pattern)))
            })
        })
    },
};
/// `TIMESTAMP_TO_CHAR(pattern, time)`. As on AWS, the result for NULL is the text `null`.
pub(crate) static WRITE: Function =
    Function { name: "TIMESTAMP_TO_CHAR", run: |arguments| write(arguments, Some("null")) };
/// `DATE_TO_CHAR(pattern, date)` and `TIME_TO_CHAR(pattern, time)`
pub(crate) static WRITE_DATE: Function =
    Function { name: "DATE_TO_CHAR", run: |arguments| write(arguments, None) };

fn seconds(arguments: &Arguments<'_>, part: impl Fn(i64) -> i64) -> Result<ArrayRef, Fault> {
    let times = arguments.longs(0);
    let seconds = |row| times.get(row).map(|millis| i128::from(part(millis)));
    let seconds: Decimal128Array = (0..arguments.rows).map(seconds).collect();
    Ok(Arc::new(seconds.with_data_type(arguments.kind.arrow())))
}

fn write(arguments: &Arguments<'_>, null: Option<&str>) -> Result<ArrayRef, Fault> {
    let (patterns, times) = (arguments.texts(0), arguments.longs(1));
    let mut compiled = Compiled::new(SimpleDateFormat::parse);
    arguments.collect_texts(|row| {
        let Some(pattern) = patterns.get(row) else { return Ok(None) };
        let written = times.get(row).map(|millis| {
            let mut text = String::new();
            compiled.get(pattern)?.write(&Moment::in_utc(millis), &mut text);
            Ok(text)
        });
        written.transpose().map(|text| text.or_else(|| null.map(str::to_owned)))
    })
}

/// The units in the order of their positions.
pub(crate) const UNITS: [Unit; 6] =
    [Unit::Second, Unit::Minute, Unit::Hour, Unit::Day, Unit::Month, Unit::Year];

fn to_unit(
    arguments: &Arguments<'_>,
    change: impl Fn(i64, Unit) -> Option<i64>,
) -> Result<ArrayRef, Fault> {
    let (times, units) = (arguments.longs(0), arguments.longs(1));
    let unit = units.get(0).and_then(|at| UNITS.get(usize::try_from(at).ok()?)).copied();
    let unit = unit.unwrap_or(Unit::Second);
    let change = |time| change(time, unit).ok_or_else(|| too_large(arguments.kind));
    arguments.collect::<Int64Array, _>(|row| times.get(row).map(change).transpose())
}

/// The last pattern, because most are constant.
pub(crate) struct Compiled<P> {
    /// Fails with a letter that has no meaning.
    parse: fn(&str) -> Result<P, char>,
    last: Option<(String, P)>,
}

impl<P> Compiled<P> {
    pub(crate) fn new(parse: fn(&str) -> Result<P, char>) -> Compiled<P> {
        Compiled { parse, last: None }
    }

    pub(crate) fn get(&mut self, text: &str) -> Result<&P, Fault> {
        if self.last.as_ref().is_none_or(|(known, _)| known != text) {
            let pattern = (self.parse)(text).map_err(|letter| {
                let pattern = quoted(text);
                Fault::new(format!("the letter {letter} has no meaning in the pattern {pattern}"))
            })?;
            self.last = Some((text.to_owned(), pattern));
        }
        Ok(self.last.as_ref().map(|(_, pattern)| pattern).expect("it was just set"))
    }
}

/// Reads the text of an interval, such as `3 04:05` from days to minutes. Returns its milliseconds.
pub(crate) fn parse_interval(text: &str, first: Unit, last: Unit) -> Option<i64> {
    let text = text.trim();
    let (sign, text) = match text.strip_prefix('-') {
        Some(rest) => (-1, rest),
        None => (1, text.strip_prefix('+').unwrap_or(text)),
    };
    let units: Vec<Unit> =
        UNITS.into_iter().rev().filter(|unit| (last..=first).contains(unit)).collect();
    let mut fields = text.split([' ', ':']);
    let mut millis = 0_i64;
    for unit in &units {
        let field = fields.next()?;
        let (whole, fraction) = match field.split_once('.') {
            Some((whole, fraction)) if *unit == Unit::Second => (whole, fraction),
            Some(_) => return None,
            None => (field, "0"),
        };
        let are_digits = |text: &str| !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit());
        if !are_digits(whole) || !are_digits(fraction) {
            return None;
        }
        let number: i64 = whole.parse().ok()?;
        // Only the first unit is not limited by the next one.
        let number_max = match unit {
            _ if *unit == first => i64::MAX,
            Unit::Hour => 23,
            _ => 59,
        };
        let digits = fraction.bytes().chain(*b"00").take(3);
        let fraction = digits.fold(0, |number, digit| number * 10 + i64::from(digit & 15));
        let length = unit.millis()?.checked_mul(number).filter(|_| number <= number_max)?;
        millis = millis.checked_add(length)?.checked_add(fraction)?;
    }
    fields.next().is_none().then_some(sign * millis)
}

/// The text of an interval, which begins with its sign: `+2 00:06:11`.
pub(crate) fn interval_text(millis: i64, first: Unit, last: Unit) -> String {
    let mut text = if millis < 0 { "-" } else { "+" }.to_owned();
    let mut rest = millis.unsigned_abs();
    for unit in UNITS.into_iter().rev().filter(|unit| (last..=first).contains(unit)) {
        let length = unit.millis().map_or(1, i64::unsigned_abs);
        let separator = match unit {
            _ if unit == first => "",
            Unit::Hour => " ",
            _ => ":",
        };
        let width = if unit == first { 1 } else { 2 };
        text.push_str(&format!("{separator}{:0width$}", rest / length));
        rest %= length;
    }
    if last == Unit::Second && rest != 0 {
        text.push_str(&format!(".{rest:03}"));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn intervals_have_a_field_for_each_unit() {
        for (text, first, last, want) in [
            ("10", Unit::Second, Unit::Second, Some(10_000)),
            ("59:59.999", Unit::Minute, Unit::Second, Some(3_599_999)),
            ("3 4", Unit::Day, Unit::Hour, Some(76 * 3_600_000)),
            ("-1 00:00:00.5", Unit::Day, Unit::Second, Some(-86_400_500)),
            ("1:60", Unit::Hour, Unit::Minute, None),
            ("1", Unit::Hour, Unit::Minute, None),
            ("1 2", Unit::Hour, Unit::Hour, None),
            ("1.5", Unit::Hour, Unit::Hour, None),
            ("", Unit::Hour, Unit::Hour, None),
            ("9999999999999999999", Unit::Day, Unit::Day, None),
            ("999999999999999", Unit::Day, Unit::Day, None),
        ] {
            assert_eq!(parse_interval(text, first, last), want, "{text}");
        }
        let text = |text: &str, first, last| {
            interval_text(parse_interval(text, first, last).unwrap(), first, last)
        };
        assert_eq!(text("6:11", Unit::Minute, Unit::Second), "+6:11");
        assert_eq!(text("-2 00:06:11.5", Unit::Day, Unit::Second), "-2 00:06:11.500");
        assert_eq!(text("100", Unit::Hour, Unit::Hour), "+100");
    }
}
