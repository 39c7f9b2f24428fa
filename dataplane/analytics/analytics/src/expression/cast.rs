//! Converts single values by the rules of the Kinesis dialect. Those of Flink SQL build on them.

use super::datetime::{interval_text, parse_interval};
use super::digits::{decimal_text, number, real, too_large};
use super::{Fault, quoted};
use crate::rows::Scalar;
use crate::time::{self, time_of_day};
use crate::types::Type;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Conversion {
    /// Texts that are too long are an error.
    Cast,
    /// For a column of a stream. Texts that are too long are cut.
    Assign,
    /// `CAST` of Flink SQL. Texts that are too long are cut, and so are the digits after the point of an integer.
    Flink,
    /// `TRY_CAST` of Flink SQL: NULL instead of an error.
    FlinkOrNull,
}

/// Converts a value that is not nested.
pub(super) fn cast_value(
    value: Scalar,
    from: &Type,
    to: &Type,
    conversion: Conversion,
) -> Result<Scalar, Fault> {
    if value == Scalar::Null {
        return Ok(Scalar::Null);
    }
    match (value, from, to) {
        (value, from, to) if to.is_text() => text(plain_text(&value, from), to, conversion),
        // As documented by AWS, CAST reads only this form.
        (Scalar::Text(text), _, Type::Timestamp)
            if text.trim().len() != "yyyy-MM-dd HH:mm:ss".len() || text.contains('T') =>
        {
            Err(Fault::new(format!("{} does not have the form yyyy-MM-dd HH:mm:ss", quoted(&text))))
        }
        (Scalar::Text(text), _, to) => parsed(&text, to),
        (Scalar::Long(millis), Type::Timestamp, to @ Type::Date) => {
            let day = millis.checked_sub(time_of_day(millis));
            day.map(Scalar::Long).ok_or_else(|| too_large(to))
        }
        (Scalar::Long(millis), Type::Timestamp, Type::Time) => {
            Ok(Scalar::Long(time_of_day(millis)))
        }
        (Scalar::Long(millis), Type::Interval { last, .. }, to) if to.is_number() => {
            let length = last.millis().unwrap_or(1);
            number(Scalar::Long(millis / length), 0, to)
        }
        (value, from, to) if to.is_number() => {
            number(value, from.digits().map_or(0, |(_, scale)| scale), to)
        }
        (Scalar::Bytes(mut bytes), _, Type::Binary(length)) => {
            bytes.truncate(*length as usize);
            Ok(Scalar::Bytes(bytes))
        }
        (value, ..) => Ok(value),
    }
}

/// Reads a value of a type.
pub(crate) fn parsed(text: &str, to: &Type) -> Result<Scalar, Fault> {
    let text = text.trim();
    let value = match to {
        Type::Boolean => match text.to_ascii_uppercase().as_str() {
            "TRUE" => Some(Scalar::Boolean(true)),
            "FALSE" => Some(Scalar::Boolean(false)),
            "UNKNOWN" => Some(Scalar::Null),
            _ => None,
        },
        Type::Date | Type::Time | Type::Timestamp => {
            let has_part = |part| text.contains(part);
            let (needs_date, needs_time) = (*to != Type::Time, *to != Type::Date);
            time::parse(text)
                .filter(|_| has_part('-') == needs_date && has_part(':') == needs_time)
                .map(Scalar::Long)
        }
        Type::Interval { first, last } => parse_interval(text, *first, *last).map(Scalar::Long),
        Type::Real | Type::Double => {
            // Words such as `inf` are no numbers in SQL.
            let is_number =
                text.bytes().all(|byte| !byte.is_ascii_alphabetic() || byte & !32 == b'E');
            let number = text.parse().ok().filter(|_| is_number);
            match number {
                Some(number) => return real(number, to).map(Scalar::Double),
                None => None,
            }
        }
        to if to.is_number() => match parse_decimal(text) {
            Some((digits, scale)) => return number(Scalar::Decimal(digits), scale, to),
            None => None,
        },
        _ => None,
    };
    value.ok_or_else(|| not_a_value(text, to))
}

pub(crate) fn not_a_value(text: &str, kind: &Type) -> Fault {
    Fault::new(format!("{} is not a value of {kind}", quoted(text)))
}

/// Reads a number. Returns its digits, and how many of them are after the point.
pub(crate) fn parse_decimal(text: &str) -> Option<(i128, u8)> {
    let (mantissa, exponent) = match text.split_once(['e', 'E']) {
        Some((mantissa, exponent)) => (mantissa, exponent.parse::<i32>().ok()?),
        None => (text, 0),
    };
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let digits = [whole.trim_start_matches(['+', '-']), fraction].concat();
    let is_number = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    let sign_length = whole.len() + fraction.len() - digits.len();
    let digits: i128 = digits.parse().ok().filter(|_| is_number && sign_length <= 1)?;
    let digits = if whole.starts_with('-') { -digits } else { digits };
    let scale = i32::try_from(fraction.len()).ok()?.checked_sub(exponent)?;
    match u8::try_from(scale) {
        Ok(scale) => Some((digits, scale)),
        Err(_) => {
            let zeros = 10_i128.checked_pow(u32::try_from(-scale).ok()?)?;
            Some((digits.checked_mul(zeros)?, 0))
        }
    }
}

/// Reads a number of an integer or decimal type, without rounding.
pub(crate) fn parse_exact(text: &str, to: &Type) -> Option<Scalar> {
    let (digits, scale) = parse_decimal(text.trim())?;
    let (_, wanted) = to.digits()?;
    let extra = 10_i128.checked_pow(u32::from(scale.saturating_sub(wanted)))?;
    number(Scalar::Decimal(digits), scale, to).ok().filter(|_| digits % extra == 0)
}

/// The text of a value that is not nested.
pub(super) fn plain_text(value: &Scalar, kind: &Type) -> String {
    match (value, kind) {
        (Scalar::Null, _) => "NULL".to_owned(),
        (Scalar::Boolean(value), _) => value.to_string().to_uppercase(),
        (Scalar::Long(millis), Type::Timestamp) => time::timestamp_text(*millis),
        (Scalar::Long(millis), Type::Instant(zone)) => time::timestamp_text(zone.local(*millis)),
        (Scalar::Long(millis), Type::Date) => time::date_text(*millis),
        (Scalar::Long(millis), Type::Time) => time::time_text(*millis),
        (Scalar::Long(millis), Type::Interval { first, last }) => {
            interval_text(*millis, *first, *last)
        }
        (Scalar::Long(number), _) => number.to_string(),
        (Scalar::Decimal(digits), kind) => {
            decimal_text(*digits, kind.digits().map_or(0, |(_, scale)| scale))
        }
        #[expect(clippy::cast_possible_truncation, reason = "a REAL has 32 bits")]
        (Scalar::Double(number), Type::Real) => format!("{:?}", *number as f32),
        (Scalar::Double(number), _) => format!("{number:?}"),
        (Scalar::Text(text), _) => text.clone(),
        (Scalar::Bytes(bytes), _) => bytes.iter().map(|byte| format!("{byte:02X}")).collect(),
    }
}

/// Cuts or refuses a text that is too long, and pads one of a fixed length.
pub(crate) fn text(mut text: String, to: &Type, conversion: Conversion) -> Result<Scalar, Fault> {
    let length_max = to.text_length() as usize;
    // Most texts are short, and need no counting of characters.
    if length_max < text.len()
        && let Some((end, _)) = text.char_indices().nth(length_max)
    {
        if conversion == Conversion::Cast {
            return Err(Fault::new(format!("{} is too long for {to}", quoted(&text))));
        }
        text.truncate(end);
    }
    if matches!(to, Type::Char(_)) {
        let length = text.chars().count();
        text.extend(std::iter::repeat_n(' ', length_max - length));
    }
    Ok(Scalar::Text(text))
}
