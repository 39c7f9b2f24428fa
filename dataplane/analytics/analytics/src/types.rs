//! The types of SQL, and the Arrow types that hold their values.
//!
//! All integers and times are 64-bit integers in memory, and both floating-point types are doubles. So operators have few
//! types to handle. The range of a narrower type is checked when a value is converted to it.

use std::fmt;
use std::mem::discriminant;

use arrow_schema::{DataType, Field, Fields};

use crate::zone::Zone;

/// The length of VARCHAR without a length.
pub(crate) const TEXT_LENGTH_MAX: u32 = 65_535;
/// The length of STRING in Flink SQL.
pub(crate) const STRING_LENGTH: u32 = 2_147_483_647;
pub(crate) const STRING: Type = Type::Varchar(STRING_LENGTH);
/// The precision of all decimals in memory. Results are checked against the precision of their type.
pub(crate) const DECIMAL_PRECISION: u8 = 38;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Type {
    /// The type of `NULL`, which becomes a value of any other type.
    Null,
    Boolean,
    TinyInt,
    SmallInt,
    Integer,
    BigInt,
    Decimal {
        precision: u8,
        scale: u8,
    },
    Real,
    Double,
    /// A text that is padded with blanks to this length.
    Char(u32),
    /// A text of at most this length.
    Varchar(u32),
    Binary(u32),
    /// Milliseconds since 1970-01-01, at midnight.
    Date,
    /// Milliseconds since midnight.
    Time,
    /// Milliseconds since 1970-01-01 00:00:00 UTC.
    Timestamp,
    /// The same for `TIMESTAMP_LTZ` of Flink SQL, if it is shown in another zone than UTC.
    Instant(Zone),
    /// Milliseconds. The units matter only for conversions to numbers and texts.
    Interval {
        first: Unit,
        last: Unit,
    },
    /// The result of a function that parses lines: texts with these names, which become values of these types.
    Record(Vec<(String, Type)>),
    /// This and the following are the nested types of Flink SQL. Their values are [encoded as bytes](crate::nested).
    Array(Box<Type>),
    Map(Box<[Type; 2]>),
    Row(Vec<(String, Type)>),
}

/// A unit of time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Unit {
    Second,
    Minute,
    Hour,
    Day,
    Month,
    Year,
}

impl Unit {
    /// The length in milliseconds, or `None` for months and years, whose lengths vary.
    pub(crate) fn millis(self) -> Option<i64> {
        match self {
            Unit::Second => Some(1_000),
            Unit::Minute => Some(60_000),
            Unit::Hour => Some(3_600_000),
            Unit::Day => Some(86_400_000),
            Unit::Month | Unit::Year => None,
        }
    }
}

impl Type {
    /// `TIMESTAMP_LTZ`. `None` is UTC.
    pub(crate) fn of_instants(zone: Option<&Zone>) -> Type {
        zone.cloned().map_or(Type::Timestamp, Type::Instant)
    }

    pub(crate) fn zone(&self) -> Option<&Zone> {
        if let Type::Instant(zone) = self { Some(zone) } else { None }
    }

    pub(crate) fn is_timestamp(&self) -> bool {
        matches!(self, Type::Timestamp | Type::Instant(_))
    }

    /// The Arrow type of arrays with values of this type.
    pub(crate) fn arrow(&self) -> DataType {
        match self {
            Type::Boolean => DataType::Boolean,
            Type::Null
            | Type::TinyInt
            | Type::SmallInt
            | Type::Integer
            | Type::BigInt
            | Type::Date
            | Type::Time
            | Type::Timestamp
            | Type::Instant(_)
            | Type::Interval { .. } => DataType::Int64,
            Type::Decimal { scale, .. } => {
                DataType::Decimal128(DECIMAL_PRECISION, scale.cast_signed())
            }
            Type::Real | Type::Double => DataType::Float64,
            Type::Char(_) | Type::Varchar(_) => DataType::LargeUtf8,
            Type::Binary(_) | Type::Array(_) | Type::Map(_) | Type::Row(_) => DataType::LargeBinary,
            Type::Record(names) => {
                let field =
                    |(name, _): &(String, Type)| Field::new(name, DataType::LargeUtf8, true);
                DataType::Struct(names.iter().map(field).collect::<Fields>())
            }
        }
    }

    /// The types of the parts of a nested value, which repeat in this order. `None` for other types.
    pub(crate) fn parts(&self) -> Option<Vec<&Type>> {
        match self {
            Type::Array(element) => Some(vec![element]),
            Type::Map(entry) => Some(entry.iter().collect()),
            Type::Row(fields) => Some(fields.iter().map(|(_, kind)| kind).collect()),
            _ => None,
        }
    }

    pub(crate) fn is_nested(&self) -> bool {
        matches!(self, Type::Array(_) | Type::Map(_) | Type::Row(_))
    }

    /// The pairs of parts, if both are nested types of the same kind and size.
    pub(crate) fn paired_parts<'a>(&'a self, other: &'a Type) -> Option<Vec<(&'a Type, &'a Type)>> {
        let (parts, others) = (self.parts()?, other.parts()?);
        let is_alike = discriminant(self) == discriminant(other) && parts.len() == others.len();
        is_alike.then(|| parts.into_iter().zip(others).collect())
    }

    /// The number of bits of an integer type.
    pub(crate) fn integer_bits(&self) -> Option<u32> {
        match self {
            Type::TinyInt => Some(8),
            Type::SmallInt => Some(16),
            Type::Integer => Some(32),
            Type::BigInt => Some(64),
            _ => None,
        }
    }

    pub(crate) fn is_number(&self) -> bool {
        self.integer_bits().is_some()
            || matches!(self, Type::Decimal { .. } | Type::Real | Type::Double)
    }

    /// True for `DECIMAL(1,1)`. Applications on AWS have input columns of this type, and read any number through them.
    #[must_use]
    pub fn is_discovered_decimal(&self) -> bool {
        *self == Type::Decimal { precision: 1, scale: 1 }
    }

    #[must_use]
    pub fn is_text(&self) -> bool {
        matches!(self, Type::Char(_) | Type::Varchar(_))
    }

    /// The maximum length of a text.
    pub(crate) fn text_length(&self) -> u32 {
        match self {
            Type::Char(length) | Type::Varchar(length) => *length,
            _ => TEXT_LENGTH_MAX,
        }
    }

    /// True if both are types of texts, and the other one is not longer.
    pub(crate) fn covers_text(&self, other: &Type) -> bool {
        self.is_text() && other.is_text() && other.text_length() <= self.text_length()
    }

    /// The precision and scale of a number that is not a floating-point number.
    pub(crate) fn digits(&self) -> Option<(u8, u8)> {
        match self {
            Type::TinyInt => Some((3, 0)),
            Type::SmallInt => Some((5, 0)),
            Type::Integer => Some((10, 0)),
            Type::BigInt => Some((19, 0)),
            Type::Decimal { precision, scale } => Some((*precision, *scale)),
            _ => None,
        }
    }

    /// The type to which two types are converted before they are compared, or when either of them can be the result.
    /// `None` if there is none, because numbers, texts and times are not converted to one another implicitly.
    pub(crate) fn common(&self, other: &Type) -> Option<Type> {
        Some(match (self, other) {
            (same, other) if same == other => same.clone(),
            (Type::Null, other) | (other, Type::Null) => other.clone(),
            (
                Type::Interval { first, last },
                Type::Interval { first: others_first, last: others_last },
            ) => Type::Interval { first: *first.max(others_first), last: *last.min(others_last) },
            (one, other) if one.is_text() && other.is_text() => {
                Type::Varchar(one.text_length().max(other.text_length()))
            }
            (one, other) if one.is_number() && other.is_number() => {
                match (one.integer_bits(), other.integer_bits()) {
                    (Some(bits), Some(others)) if bits < others => other.clone(),
                    (Some(_), Some(_)) => one.clone(),
                    _ => match (one.digits(), other.digits()) {
                        (Some((precision, scale)), Some((others_precision, others_scale))) => {
                            let whole = (precision - scale).max(others_precision - others_scale);
                            let scale = scale.max(others_scale);
                            Type::Decimal {
                                precision: (whole + scale).min(DECIMAL_PRECISION),
                                scale,
                            }
                        }
                        _ => Type::Double,
                    },
                }
            }
            (instant @ Type::Instant(_), Type::Timestamp)
            | (Type::Timestamp, instant @ Type::Instant(_)) => instant.clone(),
            (Type::Binary(one), Type::Binary(other)) => Type::Binary(*one.max(other)),
            (Type::Array(one), Type::Array(other)) => Type::Array(Box::new(one.common(other)?)),
            (Type::Map(one), Type::Map(other)) => {
                Type::Map(Box::new([one[0].common(&other[0])?, one[1].common(&other[1])?]))
            }
            (Type::Row(one), Type::Row(other)) if one.len() == other.len() => {
                let field = |((name, one), (_, other)): (&(String, Type), &(String, Type))| {
                    Some((name.clone(), one.common(other)?))
                };
                Type::Row(one.iter().zip(other).map(field).collect::<Option<_>>()?)
            }
            _ => return None,
        })
    }
}

impl fmt::Display for Type {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Type::Null => f.write_str("NULL"),
            Type::Boolean => f.write_str("BOOLEAN"),
            Type::TinyInt => f.write_str("TINYINT"),
            Type::SmallInt => f.write_str("SMALLINT"),
            Type::Integer => f.write_str("INTEGER"),
            Type::BigInt => f.write_str("BIGINT"),
            Type::Decimal { precision, scale } => write!(f, "DECIMAL({precision},{scale})"),
            Type::Real => f.write_str("REAL"),
            Type::Double => f.write_str("DOUBLE"),
            Type::Char(length) => write!(f, "CHAR({length})"),
            Type::Varchar(STRING_LENGTH) => f.write_str("STRING"),
            Type::Varchar(length) => write!(f, "VARCHAR({length})"),
            Type::Binary(length) => write!(f, "BINARY({length})"),
            Type::Date => f.write_str("DATE"),
            Type::Time => f.write_str("TIME"),
            Type::Timestamp => f.write_str("TIMESTAMP"),
            Type::Instant(_) => f.write_str("TIMESTAMP_LTZ"),
            Type::Interval { .. } => f.write_str("INTERVAL"),
            Type::Record(_) => f.write_str("a record"),
            Type::Array(element) => write!(f, "ARRAY<{element}>"),
            Type::Map(entry) => write!(f, "MAP<{}, {}>", entry[0], entry[1]),
            Type::Row(fields) => {
                let fields: Vec<String> =
                    fields.iter().map(|(name, kind)| format!("{name} {kind}")).collect();
                write!(f, "ROW<{}>", fields.join(", "))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_converted_to_the_wider_type() {
        let common = |one: &str, other: &str| {
            let (one, other): (Type, Type) = (one.parse().unwrap(), other.parse().unwrap());
            assert_eq!(one.common(&other), other.common(&one));
            one.common(&other).map(|common| common.to_string())
        };
        assert_eq!(common("INTEGER", "BIGINT").as_deref(), Some("BIGINT"));
        assert_eq!(common("DECIMAL(5,2)", "INT").as_deref(), Some("DECIMAL(12,2)"));
        assert_eq!(common("DECIMAL(5,2)", "REAL").as_deref(), Some("DOUBLE"));
        assert_eq!(common("CHAR(3)", "VARCHAR(8)").as_deref(), Some("VARCHAR(8)"));
        assert_eq!(common("TIMESTAMP", "BIGINT"), None);
        assert_eq!(common("VARCHAR(3)", "INTEGER"), None);
    }

    #[test]
    fn types_have_synonyms() {
        for (text, want) in [
            ("int", "INTEGER"),
            ("NUMERIC", "DECIMAL(18,0)"),
            ("dec(4)", "DECIMAL(4,0)"),
            ("Double Precision", "DOUBLE"),
            ("FLOAT", "DOUBLE"),
            ("CHARACTER VARYING(7)", "VARCHAR(7)"),
            ("VARCHAR", "VARCHAR(65535)"),
        ] {
            assert_eq!(text.parse::<Type>().unwrap().to_string(), want);
        }
        for text in ["", "VARCHAR(0)", "TEXTS", "INTEGER x", "DECIMAL(39,0)", "DECIMAL(2,3)"] {
            assert!(text.parse::<Type>().is_err(), "{text}");
        }
    }
}
