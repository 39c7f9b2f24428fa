//! The conversions of queries. They refuse a value that the rules of AWS would cut, round or replace.

use std::borrow::Cow;

use super::{InputColumn, mismatch};
use crate::rows::Scalar;
use crate::time;
use crate::types::Type;

pub(super) fn from_json(json: &str, column: &InputColumn) -> Result<Scalar, String> {
    match json.as_bytes().first() {
        Some(b'n') => Ok(Scalar::Null),
        Some(b'"') => match serde_json::from_str::<String>(json) {
            Ok(text) if text.is_empty() && !column.kind.is_text() => Ok(Scalar::Null),
            Ok(text) => from_text(&text, column),
            Err(_) => Err(mismatch(column, json)),
        },
        _ => from_text(json, column),
    }
}

pub(super) fn from_text(text: &str, column: &InputColumn) -> Result<Scalar, String> {
    let value = match column.kind {
        Type::Varchar(_) => Some(Scalar::Text(text.to_owned())),
        Type::Boolean => text.trim().to_ascii_lowercase().parse().ok().map(Scalar::Boolean),
        Type::Double => exact_double(text.trim()).map(Scalar::Double),
        Type::Timestamp => parse_time(text).map(Scalar::Long),
        _ => return super::from_text(text, column),
    };
    value.ok_or_else(|| mismatch(column, text))
}

/// Reads a date, or a date and a time with an optional offset such as `+02:00`.
pub(crate) fn parse_time(text: &str) -> Option<i64> {
    let text = Some(text.trim()).filter(|text| text.find('-') == Some(4))?;
    let sign = text.rfind(['+', '-']).filter(|at| text[..*at].contains(':'));
    let Some((local, offset)) = sign.map(|at| text.split_at(at)) else { return time::parse(text) };
    let digits = format!("{:0<4}", offset[1..].replace(':', ""));
    let (hours, minutes) = digits.split_at_checked(2).filter(|_| 3 <= offset.len())?;
    let millis = time::parse(&format!("{hours}:{minutes}:00"))?;
    time::parse(local)?.checked_add(if offset.starts_with('-') { millis } else { -millis })
}

/// True for postcodes and telephone numbers, which would lose their first characters as numbers.
pub(crate) fn is_code(text: &str) -> bool {
    matches!(text.as_bytes(), [b'0', b'0'..=b'9', ..])
        || text.starts_with('+') && !text.contains('.')
}

/// Makes strings of the numbers that Python writes and JSON lacks, so that the other members can be read.
pub(crate) fn with_quoted_nan(json: &str) -> Cow<'_, str> {
    const WORDS: [&str; 3] = ["NaN", "-Infinity", "Infinity"];
    if !WORDS.iter().any(|word| json.contains(word)) {
        return json.into();
    }
    let (mut out, mut copied, mut is_in_string, mut is_escaped) = (String::new(), 0, false, false);
    for (at, character) in json.char_indices() {
        is_in_string ^= character == '"' && !is_escaped;
        is_escaped = character == '\\' && !is_escaped;
        if !is_in_string
            && copied <= at
            && let Some(word) = WORDS.iter().find(|it| json[at..].starts_with(**it))
        {
            out.extend([&json[copied..at], "\"", word, "\""]);
            copied = at + word.len();
        }
    }
    (out + &json[copied..]).into()
}

/// Reads a number, unless a double would lose some of its digits.
pub(crate) fn exact_double(text: &str) -> Option<f64> {
    let number = text.parse::<f64>().ok().filter(|number| number.is_finite())?;
    let is_exact = if !text.contains(['.', 'e', 'E']) {
        !is_code(text) && number.abs() < (1_u64 << f64::MANTISSA_DIGITS) as f64
    } else if text.len() <= f64::DIGITS as usize && number.is_normal() {
        true
    } else {
        // Programs print a double with its shortest digits, or with a fixed number of them.
        let digits = significant_digits(text);
        let precision = digits.len().clamp(1, 100) - 1;
        let printed = [format!("{number:e}"), format!("{number:.precision$e}")];
        printed.iter().any(|printed| significant_digits(printed) == digits)
    };
    is_exact.then_some(number)
}

fn significant_digits(number: &str) -> String {
    let mantissa = number.split(['e', 'E']).next().unwrap_or_default();
    mantissa.trim_matches(['+', '-', '0', '.']).replace('.', "")
}
