//! Functions that only Flink SQL has, or that have other rules there.

use std::sync::Arc;

use arrow_array::{ArrayRef, BooleanArray, Decimal128Array, Float64Array, Int64Array};
use serde_json::Value;

use super::arguments::{Arguments, Patterns};
use super::digits::{divide, number};
use super::text::{length, limited, part};
use super::{Fault, Function};
use crate::input::json::{Segment, parse};
use crate::rows::Scalar;
use crate::time::Pattern;
use crate::types::Type;

/// Defines functions of a text and further arguments, which are NULL if an argument is.
macro_rules! text_functions {
    ($($(#[$comment:meta])* $constant:ident($text:ident $(, $argument:ident: $kind:ident)*) $body:expr;)*) => {$(
        $(#[$comment])*
        pub(crate) static $constant: Function = Function {
            name: stringify!($constant),
            run: |arguments| {
                let texts = arguments.texts(0);
                let mut _at = 0;
                $(
                    _at += 1;
                    let $argument = arguments.$kind(_at);
                )*
                arguments.collect_texts(|row| {
                    let Some($text) = texts.get(row) else { return Ok(None) };
                    $(let Some($argument) = $argument.get(row) else { return Ok(None) };)*
                    let result: Option<String> = $body;
                    result.map(limited).transpose()
                })
            },
        };
    )*};
}

text_functions! {
    LEFT(text, count: longs) Some(part(text, 1, count.max(0)).to_owned());
    RIGHT(text, count: longs) {
        let start = length(text).saturating_sub(count.max(0)).max(0);
        Some(part(text, start + 1, i64::MAX).to_owned())
    };
    LPAD(text, count: longs, pad: texts) padded(text, count, pad).map(|(pad, text)| pad + text);
    RPAD(text, count: longs, pad: texts) padded(text, count, pad).map(|(pad, text)| text.to_owned() + &pad);
    REPEAT(text, count: longs) Some(text.repeat(limited_count(count, text.len())?));
    REPLACE(text, old: texts, new: texts) {
        limited_count(text.matches(old).count() as i64, new.len())?;
        Some(if old.is_empty() { text.to_owned() } else { text.replace(old, new) })
    };
    REVERSE(text) Some(text.chars().rev().collect());
    SPLIT_INDEX(text, separator: texts, index: longs) {
        let index = usize::try_from(index).ok();
        index.and_then(|index| text.split(separator).nth(index)).map(str::to_owned)
    };
    /// `JSON_VALUE(text, path)`: NULL for objects, arrays and texts that are not JSON.
    JSON_VALUE(text, path: texts) json_value(text, path)?;
    /// Removes all characters of the second text at both ends.
    TRIM(text, removed: texts) Some(text.trim_matches(|it| removed.contains(it)).to_owned());
    TRIM_LEADING(text, removed: texts) Some(text.trim_start_matches(|it| removed.contains(it)).to_owned());
    TRIM_TRAILING(text, removed: texts) Some(text.trim_end_matches(|it| removed.contains(it)).to_owned());
    /// A start below 0 counts from the end.
    SUBSTRING(text, start: longs, count: longs) {
        let start = match start {
            0 => 1,
            1.. => start,
            _ => length(text).saturating_add(start).saturating_add(1),
        };
        let is_before = start < 1;
        (0 <= count).then(|| if is_before { String::new() } else { part(text, start, count).to_owned() })
    };
}

fn limited_count(count: i64, bytes: usize) -> Result<usize, Fault> {
    let count = usize::try_from(count).unwrap_or(0);
    match count.checked_mul(bytes.max(1)) {
        Some(0..=1_000_000) => Ok(count),
        _ => Err(Fault::new("the text would be too long")),
    }
}

/// The characters that make a text as long as wanted, and the text, which is cut if it is longer.
fn padded<'a>(text: &'a str, count: i64, pad: &str) -> Option<(String, &'a str)> {
    let missing = count.checked_sub(length(text))?;
    if !(0..=1_000_000).contains(&count) || pad.is_empty() && 0 < missing {
        return None;
    }
    let pad = pad.chars().cycle().take(usize::try_from(missing).unwrap_or(0)).collect();
    Some((pad, part(text, 1, count)))
}

fn json_value(text: &str, path: &str) -> Result<Option<String>, Fault> {
    let path = path.strip_prefix("lax ").or_else(|| path.strip_prefix("strict ")).unwrap_or(path);
    let steps = parse(path).ok_or_else(|| {
        Fault::new(format!("{path:?} is not a path such as $.user.name or $.items[0]"))
    })?;
    let Ok(document) = serde_json::from_str::<Value>(text) else { return Ok(None) };
    let found = steps.iter().try_fold(&document, |value, step| match step {
        Segment::Member(name) => value.get(name),
        Segment::Item(at) => value.get(at),
        Segment::All => None,
    });
    Ok(match found {
        None | Some(Value::Null | Value::Object(_) | Value::Array(_)) => None,
        Some(Value::String(text)) => Some(text.clone()),
        Some(value) => Some(value.to_string()),
    })
}

/// True if a part of the text matches.
pub(crate) static REGEXP: Function = Function {
    name: "REGEXP",
    run: |arguments| {
        let (texts, patterns) = (arguments.texts(0), arguments.texts(1));
        let mut compiled = Patterns::default();
        arguments.collect::<BooleanArray, _>(|row| {
            let Some((text, pattern)) = texts.get(row).zip(patterns.get(row)) else {
                return Ok(None);
            };
            Ok(Some(compiled.get(pattern)?.is_match(text)?))
        })
    },
};

/// `REGEXP_EXTRACT(text, regex, group)`: the group of the first match, or NULL.
pub(crate) static REGEXP_EXTRACT: Function = Function {
    name: "REGEXP_EXTRACT",
    run: |arguments| {
        let (texts, patterns) = (arguments.texts(0), arguments.texts(1));
        let groups = (2 < arguments.values.len()).then(|| arguments.longs(2));
        let mut compiled = Patterns::default();
        arguments.collect_texts(|row| {
            let Some((text, pattern)) = texts.get(row).zip(patterns.get(row)) else {
                return Ok(None);
            };
            let group = groups.map_or(Some(0), |groups| groups.get(row));
            let Some(group) = group.and_then(|group| usize::try_from(group).ok()) else {
                return Ok(None);
            };
            let found = compiled.get(pattern)?.captures(text)?;
            Ok(found.and_then(|found| Some(found.get(group)?.as_str().to_owned())))
        })
    },
};

/// `TO_TIMESTAMP(text, pattern)`: NULL if the text does not match.
pub(crate) static TO_TIMESTAMP: Function = Function {
    name: "TO_TIMESTAMP",
    run: |arguments| {
        let (texts, patterns) = (arguments.texts(0), arguments.texts(1));
        arguments.collect::<Int64Array, _>(|row| {
            let Some((text, pattern)) = texts.get(row).zip(patterns.get(row)) else {
                return Ok(None);
            };
            let pattern = Pattern::parse(pattern).map_err(|letter| {
                Fault::new(format!("the letter {letter} has no meaning in the pattern {pattern:?}"))
            })?;
            Ok(pattern.read(text))
        })
    },
};

/// `ROUND(number, digits)`: half away from zero.
pub(crate) static ROUND: Function =
    Function { name: "ROUND", run: |arguments| round(arguments, f64::round, divide) };
/// `TRUNCATE(number, digits)`
pub(crate) static TRUNCATE: Function = Function {
    name: "TRUNCATE",
    run: |arguments| round(arguments, f64::trunc, |digits, divisor| digits / divisor),
};

fn round(
    arguments: &Arguments<'_>,
    of_real: fn(f64) -> f64,
    of_whole: fn(i128, i128) -> i128,
) -> Result<ArrayRef, Fault> {
    let places = arguments.longs(1);
    // The number without the digits after `places`.
    let whole = |digits: i128, scale: i64, places: i64| {
        let removed = u32::try_from(scale.saturating_sub(places)).unwrap_or(0);
        let one = 10_i128.checked_pow(removed);
        one.map_or(0, |one| of_whole(digits, one) * one)
    };
    match arguments.kind {
        Type::Real | Type::Double => {
            let numbers = arguments.doubles(0);
            arguments.collect::<Float64Array, _>(|row| {
                let pair = numbers.get(row).zip(places.get(row));
                Ok(pair.map(|(number, places)| {
                    let one = 10_f64.powi(i32::try_from(places.clamp(-300, 300)).unwrap_or(0));
                    let rounded = of_real(number * one) / one;
                    if rounded.is_finite() { rounded } else { number }
                }))
            })
        }
        Type::Decimal { .. } => {
            let numbers = arguments.decimals(0);
            let from = match arguments.array(0).data_type() {
                arrow_schema::DataType::Decimal128(_, scale) => scale.cast_unsigned(),
                _ => 0,
            };
            let results = (0..arguments.rows).map(|row| {
                let Some((digits, places)) = numbers.get(row).zip(places.get(row)) else {
                    return Ok(None);
                };
                let digits = whole(digits, i64::from(from), places);
                match number(Scalar::Decimal(digits), from, arguments.kind)? {
                    Scalar::Decimal(digits) => Ok(Some(digits)),
                    _ => Ok(None),
                }
            });
            let results = results.collect::<Result<Decimal128Array, Fault>>()?;
            Ok(Arc::new(results.with_data_type(arguments.kind.arrow())))
        }
        kind => {
            let numbers = arguments.longs(0);
            arguments.collect::<Int64Array, _>(|row| {
                let Some((value, places)) = numbers.get(row).zip(places.get(row)) else {
                    return Ok(None);
                };
                match number(Scalar::Decimal(whole(value.into(), 0, places)), 0, kind)? {
                    Scalar::Long(rounded) => Ok(Some(rounded)),
                    _ => Ok(None),
                }
            })
        }
    }
}
