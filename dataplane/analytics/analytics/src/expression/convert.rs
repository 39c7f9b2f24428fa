//! Conversions between types: explicit ones with `CAST`, and implicit ones.

use std::sync::Arc;

use arrow_array::cast::AsArray;
use arrow_array::types::{Decimal128Type, Int64Type};
use arrow_array::{Array, ArrayRef, Float64Array, Int64Array};

use super::datetime::{interval_text, parse_interval};
use super::digits::{check_range, decimal_text, fits, number, real, too_large};
use super::{Fault, check_size, flink, quoted};
use crate::rows::{Scalar, array, scalar};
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

/// True if CAST converts values of one type to another.
pub(crate) fn can_cast(from: &Type, to: &Type) -> bool {
    match (from, to) {
        (from, to) if from == to => true,
        (Type::Null, _) => true,
        (from, to) if from.is_number() => to.is_number() || to.is_text(),
        (from, Type::Binary(_)) => matches!(from, Type::Binary(_)),
        (_, Type::Record(_) | Type::Null) => false,
        (from, _) if from.is_text() => true,
        (Type::Interval { .. }, to) => {
            matches!(to, Type::Interval { .. } | Type::BigInt | Type::Decimal { .. })
                || to.is_text()
        }
        (Type::Date | Type::Time | Type::Timestamp, to) if to.is_text() => true,
        (Type::Date | Type::Time, Type::Timestamp) => true,
        (Type::Timestamp, Type::Date | Type::Time) => true,
        (Type::Boolean, to) => to.is_text(),
        _ => false,
    }
}

/// True if CAST of Flink SQL converts values of one type to another.
pub(crate) fn can_cast_flink(from: &Type, to: &Type) -> bool {
    match (from, to) {
        (from, to) if let Some(pairs) = from.paired_parts(to) => {
            pairs.into_iter().all(|(from, to)| can_cast_flink(from, to))
        }
        (Type::Instant(_), to) => can_cast_flink(&Type::Timestamp, to),
        (from, Type::Instant(_)) => can_cast_flink(from, &Type::Timestamp),
        (from, to) if from.is_nested() => to.is_text(),
        (from, to) if to.is_nested() => *from == Type::Null,
        (Type::Boolean, to) if to.is_number() => true,
        (from, Type::Boolean) if from.is_number() => true,
        (from, Type::Binary(_)) if from.is_text() => true,
        (Type::Binary(_), to) if to.is_text() => true,
        (from, to) => can_cast(from, to),
    }
}

/// True if values of one type can be stored in a column of another.
pub(crate) fn can_assign(from: &Type, to: &Type) -> bool {
    from == to
        || *from == Type::Null
        || from.is_number() && to.is_number()
        || from.is_text() && to.is_text()
        || from.is_timestamp() && to.is_timestamp()
        || matches!((from, to), (Type::Binary(_), Type::Binary(_)))
        || from
            .paired_parts(to)
            .is_some_and(|pairs| pairs.into_iter().all(|(from, to)| can_assign(from, to)))
}

/// Converts all values of an array.
pub(crate) fn convert(
    values: ArrayRef,
    from: &Type,
    to: &Type,
    conversion: Conversion,
) -> Result<ArrayRef, Fault> {
    match (from, to) {
        // The length of a text in its type is only declared.
        (from, to) if from == to && !from.is_text() => return Ok(values),
        (from, to) if from.integer_bits().is_some() && to.integer_bits().is_some() => {
            match check_range(&values, to) {
                Err(_) if conversion == Conversion::FlinkOrNull => {}
                checked => return checked.map(|()| values),
            }
        }
        (Type::Decimal { scale: before, .. }, Type::Decimal { precision, scale })
            if before == scale
                && values
                    .as_primitive::<Decimal128Type>()
                    .values()
                    .iter()
                    .all(|it| fits(*it, *precision)) =>
        {
            return Ok(values);
        }
        (Type::Instant(zone), to) => {
            let times: Int64Array = values.as_primitive::<Int64Type>().unary(|it| zone.local(it));
            return convert(Arc::new(times), &Type::Timestamp, to, conversion);
        }
        (from, Type::Instant(zone)) => {
            let times = convert(values, from, &Type::Timestamp, conversion)?;
            let instants: Int64Array =
                times.as_primitive::<Int64Type>().unary(|it| zone.instant(it));
            return Ok(Arc::new(instants));
        }
        (Type::Real, Type::Double) | (Type::Interval { .. }, Type::Interval { .. }) => {
            return Ok(values);
        }
        (from, Type::Double) if from.integer_bits().is_some() => {
            #[expect(clippy::cast_precision_loss, reason = "this is what DOUBLE means")]
            let doubles: Float64Array = values.as_primitive::<Int64Type>().unary(|n| n as f64);
            return Ok(Arc::new(doubles));
        }
        (from, Type::Varchar(length)) if from.is_text() => {
            let texts = values.as_string::<i64>();
            let bytes = texts.offsets().lengths().max().unwrap_or(0);
            // A text has at most as many characters as bytes.
            if bytes <= *length as usize {
                return Ok(values);
            }
        }
        (_, Type::Char(length)) => check_size(*length as usize * values.len(), values.len())?,
        _ => {}
    }
    let converted = (0..values.len()).map(|row| {
        let value = scalar(&values, row);
        match conversion {
            Conversion::Cast | Conversion::Assign if !from.is_nested() => {
                one(value, from, to, conversion)
            }
            Conversion::Cast | Conversion::Assign | Conversion::Flink => {
                flink::cast::cast(value, from, to)
            }
            Conversion::FlinkOrNull => {
                Ok(flink::cast::cast(value, from, to).unwrap_or(Scalar::Null))
            }
        }
    });
    Ok(array(to, converted.collect::<Result<Vec<Scalar>, Fault>>()?))
}

pub(super) fn one(
    value: Scalar,
    from: &Type,
    to: &Type,
    conversion: Conversion,
) -> Result<Scalar, Fault> {
    if value == Scalar::Null {
        return Ok(Scalar::Null);
    }
    match (value, from, to) {
        (value, from, to) if to.is_text() => text(shown(&value, from), to, conversion),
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

/// The text of a value.
pub(crate) fn shown(value: &Scalar, kind: &Type) -> String {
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
        (Scalar::Bytes(bytes), kind) if kind.is_nested() => flink::cast::nested_text(bytes, kind),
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_cast() {
        let cast = |value: &str, from: &str, to: &str| {
            let (from, to): (Type, Type) = (from.parse().unwrap(), to.parse().unwrap());
            assert!(can_cast(&from, &to));
            let value = parsed(value, &from).unwrap_or_else(|_| Scalar::Text(value.to_owned()));
            let converted = convert(array(&from, [value]), &from, &to, Conversion::Cast);
            converted.map(|array| shown(&scalar(&array, 0), &to)).map_err(|fault| fault.0)
        };
        for (value, from, to, want) in [
            ("2.5", "DOUBLE", "INTEGER", "3"),
            ("-2.5", "DECIMAL(3,1)", "INTEGER", "-3"),
            ("0.1", "DECIMAL(3,1)", "DOUBLE", "0.1"),
            ("0.1", "DOUBLE", "DECIMAL(4,3)", "0.100"),
            ("7", "INTEGER", "DECIMAL(4,2)", "7.00"),
            ("7", "INTEGER", "CHAR(3)", "7  "),
            (" 12.6 ", "VARCHAR(9)", "BIGINT", "13"),
            ("1e2", "VARCHAR(9)", "DOUBLE", "100.0"),
            ("2008-08-23", "DATE", "VARCHAR(10)", "2008-08-23"),
            ("2008-08-23 01:02:03", "TIMESTAMP", "TIME", "01:02:03.000"),
            ("2008-08-23 01:02:03", "TIMESTAMP", "DATE", "2008-08-23"),
            ("true", "VARCHAR(9)", "BOOLEAN", "TRUE"),
            ("-0.05", "DECIMAL(3,2)", "VARCHAR(9)", "-0.05"),
        ] {
            assert_eq!(cast(value, from, to).as_deref(), Ok(want), "{value}");
        }
        for (value, from, to) in [
            ("2008-08-23", "DATE", "VARCHAR(9)"),
            ("300", "INTEGER", "TINYINT"),
            ("1e30", "DOUBLE", "BIGINT"),
            ("100", "INTEGER", "DECIMAL(4,2)"),
            ("x", "VARCHAR(9)", "INTEGER"),
            ("inf", "VARCHAR(9)", "DOUBLE"),
            ("--1", "VARCHAR(9)", "INTEGER"),
            ("2008-08-23", "VARCHAR(10)", "TIMESTAMP"),
        ] {
            assert!(cast(value, from, to).is_err(), "{value}");
        }
    }
}
