//! `CAST`

use crate::expression::Fault;
use crate::expression::cast::{Conversion, cast_value, not_a_value, parsed, text};
use crate::expression::decimal_digits::{DecimalDigits, Rounding};
use crate::expression::digits::{fits, number, too_large};
use crate::rows::Scalar;
use crate::types::{STRING, Type};
use crate::{nested, time};

/// Converts a value. A text that is too long is cut, and a number that is too large for its `DECIMAL` is NULL.
pub(crate) fn cast(value: Scalar, from: &Type, to: &Type) -> Result<Scalar, Fault> {
    match (value, to) {
        (Scalar::Bytes(bytes), to) if let Some(pairs) = from.paired_parts(to) => {
            let parts = nested::decode(&bytes).zip(pairs.iter().cycle());
            let parts = parts
                .map(|(part, (from, to))| cast(part, from, to))
                .collect::<Result<Vec<_>, Fault>>()?;
            Ok(if matches!(to, Type::Map(_)) {
                nested::encode_map(&parts)
            } else {
                nested::encode(&parts)
            })
        }
        (Scalar::Bytes(bytes), to) if from.is_nested() => {
            text(nested_text(&bytes, from), to, Conversion::Assign)
        }
        // These two are for the parts of nested values.
        (Scalar::Long(instant), to) if let (Some(zone), None) = (from.zone(), to.zone()) => {
            cast(Scalar::Long(zone.local(instant)), &Type::Timestamp, to)
        }
        (value, Type::Instant(zone)) if from != to => match cast(value, from, &Type::Timestamp)? {
            Scalar::Long(time) => Ok(Scalar::Long(zone.instant(time))),
            null => Ok(null),
        },
        (Scalar::Boolean(value), to) if to.is_number() => number(Scalar::Long(value.into()), 0, to),
        (Scalar::Long(number), Type::Boolean) => Ok(Scalar::Boolean(number != 0)),
        (Scalar::Double(number), Type::Boolean) => Ok(Scalar::Boolean(number != 0.0)),
        (Scalar::Decimal(digits), Type::Boolean) => Ok(Scalar::Boolean(digits != 0)),
        (Scalar::Text(text), to) if !to.is_text() => {
            from_text(&text, to).ok_or_else(|| not_a_value(&text, to))
        }
        (Scalar::Double(value), to) if to.is_text() => {
            text(float_text(value, from), to, Conversion::Assign)
        }
        (Scalar::Long(millis), to) if to.is_text() && *from == Type::Time => {
            text(time_text(millis), to, Conversion::Assign)
        }
        (Scalar::Bytes(bytes), to) if to.is_text() => {
            text(String::from_utf8_lossy(&bytes).into_owned(), to, Conversion::Assign)
        }
        (Scalar::Double(value), to) if to.digits().is_some() => {
            exact_number(&DecimalDigits::of_float(value), to).ok_or_else(|| too_large(to))
        }
        (Scalar::Decimal(digits), to) if to.integer_bits().is_some() => {
            let scale = from.digits().map_or(0, |(_, scale)| scale);
            number(Scalar::Decimal(digits / 10_i128.pow(u32::from(scale))), 0, to)
        }
        (value, Type::Decimal { .. }) => {
            Ok(cast_value(value, from, to, Conversion::Assign).unwrap_or(Scalar::Null))
        }
        (value, to) => cast_value(value, from, to, Conversion::Assign),
    }
}

/// `[1, 2]`, `{a=1, b=2}` or `(1, a)`
pub(crate) fn nested_text(bytes: &[u8], kind: &Type) -> String {
    let kinds = kind.parts().unwrap_or_default();
    let text = |(part, kind): (Scalar, &&Type)| match cast(part, kind, &STRING) {
        Ok(Scalar::Text(text)) => text,
        _ => "NULL".to_owned(),
    };
    let texts: Vec<String> = nested::decode(bytes).zip(kinds.iter().cycle()).map(text).collect();
    match kind {
        Type::Map(_) => {
            format!("{{{}}}", texts.chunks(2).map(|it| it.join("=")).collect::<Vec<_>>().join(", "))
        }
        Type::Row(_) => format!("({})", texts.join(", ")),
        _ => format!("[{}]", texts.join(", ")),
    }
}

fn from_text(text: &str, to: &Type) -> Option<Scalar> {
    match to {
        Type::Boolean => match text.to_lowercase().as_str() {
            "t" | "true" | "y" | "yes" | "1" => Some(Scalar::Boolean(true)),
            "f" | "false" | "n" | "no" | "0" => Some(Scalar::Boolean(false)),
            _ => None,
        },
        Type::Timestamp => time::parse_sql_timestamp(text).map(Scalar::Long),
        Type::Date => time::parse_start_as_date(text).map(Scalar::Long),
        Type::Time => {
            let with_seconds = || time::parse(&format!("{}:00", text.trim()));
            let time = time::parse(text).or_else(with_seconds).filter(|_| !text.contains('-'));
            time.map(Scalar::Long)
        }
        Type::Binary(length) => Some(Scalar::Bytes(text.bytes().take(*length as usize).collect())),
        Type::Real | Type::Double => float(text, to),
        Type::Decimal { .. } => {
            let digits = DecimalDigits::parse(without_suffix(text))?;
            exact_number(&digits, to).filter(|value| *value != Scalar::Null)
        }
        to if to.integer_bits().is_some() && !text.contains(['e', 'E']) => {
            exact_number(&DecimalDigits::parse(text.trim())?, to)
        }
        to if to.is_number() => None,
        to => parsed(text, to).ok(),
    }
}

/// Java allows a letter for the type after a number: `1.5f`.
pub(super) fn without_suffix(text: &str) -> &str {
    text.trim().strip_suffix(['d', 'D', 'f', 'F']).unwrap_or(text.trim())
}

/// Reads a floating-point number.
pub(crate) fn float(text: &str, to: &Type) -> Option<Scalar> {
    parsed(without_suffix(text), to).ok()
}

/// Rounds a number to a decimal, which is NULL if it is too large. Cuts it to an integer, or returns `None`.
pub(crate) fn exact_number(digits: &DecimalDigits, to: &Type) -> Option<Scalar> {
    let Type::Decimal { precision, scale } = to else {
        return number(Scalar::Decimal(digits.scaled(0, Rounding::TowardZero)?), 0, to).ok();
    };
    let digits = digits.scaled((*scale).into(), Rounding::HalfAwayFromZero);
    Some(digits.filter(|digits| fits(*digits, *precision)).map_or(Scalar::Null, Scalar::Decimal))
}

pub(crate) fn float_text(number: f64, kind: &Type) -> String {
    match kind {
        Type::Real => DecimalDigits::of_float(number as f32).float_text(),
        _ => DecimalDigits::of_float(number).float_text(),
    }
}

/// `10:00:00`. Flink's `TIME` has no fraction.
pub(crate) fn time_text(millis: i64) -> String {
    time::time_text(millis)[.."10:00:00".len()].to_owned()
}
