//! Finds the values of literals.

use sqlparser::ast::{DateTimeField, Expr, Interval, TypedString, Value};

use super::type_of;
use crate::error::SqlError;
use crate::expression::cast::{parse_decimal, parsed};
use crate::expression::{Expression, Node, datetime};
use crate::rows::Scalar;
use crate::types::{DECIMAL_PRECISION, TEXT_LENGTH_MAX, Type, Unit};

pub(super) fn literal(value: &Value) -> Result<Expression, SqlError> {
    Ok(match value {
        Value::Number(text, _) => {
            let number = text.as_str();
            if number.contains(['e', 'E']) {
                let value =
                    parsed(number, &Type::Double).map_err(|fault| SqlError::new(fault.0))?;
                return Ok(Expression::literal(Type::Double, value));
            }
            let parts = parse_decimal(number);
            let (digits, scale) = parts
                .ok_or_else(|| SqlError::new(format!("the number {text} has too many digits")))?;
            match i64::try_from(digits) {
                Ok(whole) if !number.contains('.') => {
                    let fits = i32::try_from(whole).is_ok();
                    let kind = if fits { Type::Integer } else { Type::BigInt };
                    Expression::literal(kind, Scalar::Long(whole))
                }
                _ => {
                    let count = digits.unsigned_abs().to_string().len();
                    let precision = u8::try_from(count).unwrap_or(u8::MAX).max(scale);
                    if DECIMAL_PRECISION < precision {
                        return Err(SqlError::new(format!(
                            "the number {text} has too many digits"
                        )));
                    }
                    Expression::literal(Type::Decimal { precision, scale }, Scalar::Decimal(digits))
                }
            }
        }
        Value::SingleQuotedString(text) | Value::UnicodeStringLiteral(text) => text_literal(text),
        Value::Boolean(value) => boolean_literal(*value),
        Value::Null => Expression::literal(Type::Null, Scalar::Null),
        other => return Err(SqlError::new(format!("the literal {other} is not supported"))),
    })
}

pub(super) fn text_literal(text: &str) -> Expression {
    let length = u32::try_from(text.chars().count()).unwrap_or(TEXT_LENGTH_MAX).max(1);
    Expression::literal(Type::Varchar(length), Scalar::Text(text.to_owned()))
}

pub(super) fn null() -> Expression {
    Expression::literal(Type::Null, Scalar::Null)
}

pub(super) fn long(number: i64) -> Expression {
    Expression::literal(Type::BigInt, Scalar::Long(number))
}

pub(super) fn constant_text(value: &Expression) -> Option<&str> {
    if let Node::Literal(Scalar::Text(text)) = &value.node { Some(text) } else { None }
}

pub(super) fn boolean_literal(value: bool) -> Expression {
    Expression::literal(Type::Boolean, Scalar::Boolean(value))
}

/// `TIMESTAMP '2024-05-06 10:00:00'`
pub(super) fn typed_literal(typed: &TypedString) -> Result<Expression, SqlError> {
    let kind = type_of(&typed.data_type)?;
    let Value::SingleQuotedString(text) = &typed.value.value else {
        return Err(SqlError::new(format!("{kind} needs a string in single quotes")));
    };
    if text.trim() != text {
        return Err(SqlError::new(format!("'{text}' has leading or trailing spaces")));
    }
    let value = parsed(text, &kind).map_err(|fault| SqlError::new(fault.0));
    Ok(Expression::literal(kind, value?))
}

/// `INTERVAL '10' SECOND`
pub(super) fn interval(written: &Interval) -> Result<Expression, SqlError> {
    let Expr::Value(value) = &*written.value else {
        return Err(SqlError::new("INTERVAL needs a string in single quotes"));
    };
    let Value::SingleQuotedString(text) = &value.value else {
        return Err(SqlError::new("INTERVAL needs a string in single quotes")
            .hint(format!("Write INTERVAL '{}'", value.value)));
    };
    let first = written.leading_field.as_ref().map(unit_of).transpose()?;
    let first = first.ok_or_else(|| {
        SqlError::new("INTERVAL needs a unit").hint("For example: INTERVAL '10' SECOND")
    })?;
    let last = written.last_field.as_ref().map_or(Ok(first), unit_of)?;
    if Unit::Month <= first {
        return Err(SqlError::new("an interval of months or years is not supported here")
            .hint("Their lengths differ. Write a number of days"));
    }
    let millis = datetime::parse_interval(text, first, last);
    let millis = millis.ok_or_else(|| SqlError::new(format!("'{text}' is not an interval")))?;
    let digits = text.trim_start_matches(['+', '-', ' ']);
    let digits = digits.bytes().take_while(u8::is_ascii_digit).count();
    if written.leading_precision.unwrap_or(2) < digits as u64 {
        let unit = format!("{first:?}").to_uppercase();
        return Err(SqlError::new(format!(
            "'{text}' exceeds the leading precision of the interval"
        ))
        .hint(format!("Specify the precision: INTERVAL '{text}' {unit}({digits})")));
    }
    Ok(Expression::literal(Type::Interval { first, last }, Scalar::Long(millis)))
}

pub(super) fn unit_of(field: &DateTimeField) -> Result<Unit, SqlError> {
    Ok(match field {
        DateTimeField::Year => Unit::Year,
        DateTimeField::Month => Unit::Month,
        DateTimeField::Day => Unit::Day,
        DateTimeField::Hour => Unit::Hour,
        DateTimeField::Minute => Unit::Minute,
        DateTimeField::Second => Unit::Second,
        other => {
            let message = format!("the unit {other} is not supported");
            return Err(SqlError::new(message)
                .hint("The units are YEAR, MONTH, DAY, HOUR, MINUTE and SECOND"));
        }
    })
}
