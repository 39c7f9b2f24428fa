//! Converts arrays between types, in both dialects: explicitly with `CAST`, and implicitly.

use std::sync::Arc;

use arrow_array::cast::AsArray;
use arrow_array::types::{Decimal128Type, Int64Type};
use arrow_array::{Array, ArrayRef, Float64Array, Int64Array};

use super::cast::{Conversion, cast_value, plain_text};
use super::digits::{check_range, fits};
use super::{Fault, check_size, flink};
use crate::rows::{Scalar, array, scalar};
use crate::types::Type;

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
                cast_value(value, from, to, conversion)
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

/// The text of a value.
pub(crate) fn shown(value: &Scalar, kind: &Type) -> String {
    match value {
        Scalar::Bytes(bytes) if kind.is_nested() => flink::cast::nested_text(bytes, kind),
        _ => plain_text(value, kind),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::expression::cast::parsed;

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
