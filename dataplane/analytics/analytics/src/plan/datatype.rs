//! Types as the code writes them.

use std::str::FromStr;

use sqlparser::ast::{CharacterLength, DataType, ExactNumberInfo, IntervalFields};

use crate::error::SqlError;
use crate::sql;
use crate::types::{DECIMAL_PRECISION, TEXT_LENGTH_MAX, Type, Unit};

/// The precision of DECIMAL without one.
const DECIMAL_DEFAULT: u8 = 18;

pub(crate) fn type_of(written: &DataType) -> Result<Type, SqlError> {
    Ok(match written {
        DataType::Boolean => Type::Boolean,
        DataType::TinyInt(None) => Type::TinyInt,
        DataType::SmallInt(None) => Type::SmallInt,
        DataType::Int(None) | DataType::Integer(None) => Type::Integer,
        DataType::BigInt(None) => Type::BigInt,
        DataType::Decimal(digits) | DataType::Dec(digits) | DataType::Numeric(digits) => {
            decimal(digits)?
        }
        DataType::Real => Type::Real,
        DataType::Double(ExactNumberInfo::None)
        | DataType::DoublePrecision
        | DataType::Float(_) => Type::Double,
        DataType::Char(length) | DataType::Character(length) => {
            Type::Char(length.as_ref().map_or(Ok(1), text_length)?)
        }
        DataType::Varchar(length)
        | DataType::CharVarying(length)
        | DataType::CharacterVarying(length) => {
            Type::Varchar(length.as_ref().map_or(Ok(TEXT_LENGTH_MAX), text_length)?)
        }
        DataType::Binary(length) => Type::Binary(checked_length(length.unwrap_or(1))?),
        DataType::Varbinary(Some(sqlparser::ast::BinaryLength::IntegerLength { length })) => {
            Type::Binary(checked_length(*length)?)
        }
        DataType::Date => Type::Date,
        DataType::Time(None, _) => Type::Time,
        DataType::Timestamp(None, _) => Type::Timestamp,
        DataType::Interval { fields: Some(fields), .. } => interval(fields),
        other => {
            let error = SqlError::new(format!("the type {other} is not supported"));
            return Err(match other {
                DataType::String(_) | DataType::Text => error.hint("Write VARCHAR(n)"),
                DataType::Datetime(_) => error.hint("Write TIMESTAMP"),
                _ => error,
            });
        }
    })
}

fn interval(fields: &IntervalFields) -> Type {
    let (first, last) = match fields {
        IntervalFields::Year => (Unit::Year, Unit::Year),
        IntervalFields::Month => (Unit::Month, Unit::Month),
        IntervalFields::YearToMonth => (Unit::Year, Unit::Month),
        IntervalFields::Day => (Unit::Day, Unit::Day),
        IntervalFields::Hour => (Unit::Hour, Unit::Hour),
        IntervalFields::Minute => (Unit::Minute, Unit::Minute),
        IntervalFields::Second => (Unit::Second, Unit::Second),
        IntervalFields::DayToHour => (Unit::Day, Unit::Hour),
        IntervalFields::DayToMinute => (Unit::Day, Unit::Minute),
        IntervalFields::DayToSecond => (Unit::Day, Unit::Second),
        IntervalFields::HourToMinute => (Unit::Hour, Unit::Minute),
        IntervalFields::HourToSecond => (Unit::Hour, Unit::Second),
        IntervalFields::MinuteToSecond => (Unit::Minute, Unit::Second),
    };
    Type::Interval { first, last }
}

fn decimal(digits: &ExactNumberInfo) -> Result<Type, SqlError> {
    let (precision, scale) = match digits {
        ExactNumberInfo::None => (u64::from(DECIMAL_DEFAULT), 0),
        ExactNumberInfo::Precision(precision) => (*precision, 0),
        ExactNumberInfo::PrecisionAndScale(precision, scale) => (*precision, *scale),
    };
    let checked = u8::try_from(precision).ok().zip(u8::try_from(scale).ok());
    match checked {
        Some((precision @ 1..=DECIMAL_PRECISION, scale)) if scale <= precision => {
            Ok(Type::Decimal { precision, scale })
        }
        _ => Err(SqlError::new(format!(
            "DECIMAL({precision},{scale}) needs a precision of 1 to {DECIMAL_PRECISION}, and a scale of at most the precision"
        ))),
    }
}

fn text_length(length: &CharacterLength) -> Result<u32, SqlError> {
    match length {
        CharacterLength::IntegerLength { length, .. } => checked_length(*length),
        CharacterLength::Max => Ok(TEXT_LENGTH_MAX),
    }
}

fn checked_length(length: u64) -> Result<u32, SqlError> {
    let checked =
        u32::try_from(length).ok().filter(|length| (1..=TEXT_LENGTH_MAX).contains(length));
    checked.ok_or_else(|| {
        SqlError::new(format!("the length {length} is not between 1 and {TEXT_LENGTH_MAX}"))
    })
}

/// The text is not a type of SQL.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not a type of SQL, such as INTEGER or VARCHAR(16)")]
pub struct ParseTypeError(String);

impl FromStr for Type {
    type Err = ParseTypeError;

    fn from_str(text: &str) -> Result<Type, ParseTypeError> {
        let parsed = sql::parse_type(text).and_then(|parsed| type_of(&parsed).ok());
        parsed.ok_or_else(|| ParseTypeError(text.to_owned()))
    }
}
