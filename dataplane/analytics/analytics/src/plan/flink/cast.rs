//! Types and `CAST` of Flink SQL.

use sqlparser::ast::ArrayElemTypeDef::{AngleBracket, Qualified};
use sqlparser::ast::{CastKind, CharacterLength, DataType, ExactNumberInfo, Expr, StructField};

use crate::error::SqlError;
use crate::expression::cast::Conversion;
use crate::expression::convert::can_cast_flink;
use crate::expression::flink::time::DATE_FORMAT;
use crate::expression::{Expression, Node, number};
use crate::output::TimeForm;
use crate::plan::bind::Binder;
use crate::plan::call::SAME;
use crate::plan::literal::{long, text_literal};
use crate::plan::operation::local;
use crate::plan::type_of;
use crate::types::{STRING, STRING_LENGTH, Type};
use crate::zone::Zone;

/// The precision of DECIMAL without one.
const DECIMAL_DEFAULT: u8 = 10;
const TIMESTAMP_DEFAULT: u64 = 6;

/// The meaning of a type in Flink SQL. Times have milliseconds, whatever their precision. `zone` is that of `TIMESTAMP_LTZ`.
pub(super) fn type_of_flink(written: &DataType, zone: Option<&Zone>) -> Result<Type, SqlError> {
    // Texts within nested values are neither cut nor padded.
    let type_of_part = |part: &DataType| {
        type_of_flink(part, zone).map(|kind| if kind.is_text() { STRING } else { kind })
    };
    Ok(match written {
        DataType::String(_) | DataType::Varchar(None) | DataType::CharVarying(None) => {
            Type::Varchar(STRING_LENGTH)
        }
        DataType::Varchar(Some(CharacterLength::IntegerLength { length, .. })) => {
            Type::Varchar(u32::try_from(*length).unwrap_or(STRING_LENGTH).min(STRING_LENGTH))
        }
        DataType::Nullable(kind) => type_of_flink(kind, zone)?,
        DataType::Bytes(_) => Type::Binary(STRING_LENGTH),
        // FLOAT has 32 bits in Flink SQL.
        DataType::Float(_) => Type::Real,
        DataType::Decimal(ExactNumberInfo::None)
        | DataType::Dec(ExactNumberInfo::None)
        | DataType::Numeric(ExactNumberInfo::None) => {
            Type::Decimal { precision: DECIMAL_DEFAULT, scale: 0 }
        }
        DataType::Timestamp(..) | DataType::TimestampNtz(_) => Type::Timestamp,
        DataType::Time(..) => Type::Time,
        DataType::Custom(name, _) if name.to_string().eq_ignore_ascii_case("TIMESTAMP_LTZ") => {
            Type::of_instants(zone)
        }
        DataType::Array(AngleBracket(element) | Qualified(element, None)) => {
            Type::Array(Box::new(type_of_part(element)?))
        }
        DataType::Map(key, value, _) => {
            Type::Map(Box::new([type_of_part(key)?, type_of_part(value)?]))
        }
        DataType::Struct(fields, _) => {
            let field = |it: &StructField| {
                let name = it.field_name.as_ref().map(|name| name.value.clone());
                Ok((name.unwrap_or_default(), type_of_part(&it.field_type)?))
            };
            Type::Row(fields.iter().map(field).collect::<Result<_, SqlError>>()?)
        }
        other => type_of(other)?,
    })
}

/// The form of the first timestamp within a type.
pub(super) fn inner_time_form(written: &DataType) -> Option<TimeForm> {
    match written {
        DataType::Array(AngleBracket(part) | Qualified(part, None))
        | DataType::Map(_, part, _)
        | DataType::Nullable(part) => inner_time_form(part),
        DataType::Struct(fields, _) => fields.iter().find_map(|it| inner_time_form(&it.field_type)),
        _ => time_form(written),
    }
}

/// The precision and the zone of a type of timestamps.
pub(super) fn time_form(written: &DataType) -> Option<TimeForm> {
    let (precision, has_zone) = match written {
        DataType::Timestamp(precision, _) | DataType::TimestampNtz(precision) => {
            (*precision, false)
        }
        DataType::Custom(name, digits)
            if name.to_string().eq_ignore_ascii_case("TIMESTAMP_LTZ") =>
        {
            (digits.first().and_then(|digits| digits.to_string().parse().ok()), true)
        }
        _ => return None,
    };
    Some(TimeForm { precision: precision.unwrap_or(TIMESTAMP_DEFAULT), has_zone })
}

/// True if a value is stored in a column by Flink's `CAST`, and not as in the other dialect.
pub(in crate::plan) fn is_cast_for_column(value: &Type, column: &Type) -> bool {
    match column {
        Type::Decimal { .. } => value.is_number() && value != column,
        Type::Timestamp | Type::Instant(_) => *value == Type::Date,
        _ => false,
    }
}

impl Binder<'_> {
    /// `CAST(value AS type)` and `TRY_CAST(value AS type)`
    pub(super) fn flink_cast(
        &mut self,
        kind: &CastKind,
        code: &Expr,
        written: &DataType,
    ) -> Result<Expression, SqlError> {
        let (mut value, to) =
            (self.bind(code)?, type_of_flink(written, self.catalog.zone.as_ref())?);
        if !can_cast_flink(&value.kind, &to) {
            let error = SqlError::new(format!("a value of type {} cannot become {to}", value.kind));
            return Err(match (&value.kind, &to) {
                (from, to) if from.is_number() && to.is_timestamp() => {
                    error.hint("Write TO_TIMESTAMP_LTZ(milliseconds, 3)")
                }
                (from, to) if from.is_timestamp() && to.is_number() => {
                    error.hint("Write UNIX_TIMESTAMP(CAST(time AS STRING))")
                }
                _ => error,
            });
        }
        // Flink trusts the length of the value's type.
        if matches!(to, Type::Varchar(_)) && to.covers_text(&value.kind) {
            return Ok(Expression::call(&SAME, vec![value], to));
        }
        let conversion = match kind {
            CastKind::TryCast | CastKind::SafeCast => Conversion::FlinkOrNull,
            _ => Conversion::Flink,
        };
        // Only the type of another CAST tells the precision of a time.
        if let (Expr::Cast { data_type, .. }, true) = (without_parentheses(code), to.is_text())
            && let Some(TimeForm { precision, .. }) = time_form(data_type)
        {
            let pattern = format!("yyyy-MM-dd HH:mm:ss.{}", "S".repeat(precision.min(9) as usize));
            let values = vec![local(value), text_literal(pattern.trim_end_matches('.'))];
            value = Expression::call(&DATE_FORMAT, values, STRING);
        }
        let value = converted(value, &to, conversion);
        Ok(match (to, time_form(written)) {
            // Comparisons do not ignore the padding.
            (Type::Char(length), _) => Expression::call(&SAME, vec![value], Type::Varchar(length)),
            (to, Some(TimeForm { precision: precision @ ..3, .. })) => {
                let step = long(10_i64.pow(3 - precision as u32));
                Expression::call(&number::STEP, vec![value, step], to)
            }
            _ => value,
        })
    }
}

pub(in crate::plan) fn converted(
    value: Expression,
    to: &Type,
    conversion: Conversion,
) -> Expression {
    Expression { node: Node::Convert(Box::new(value), conversion), kind: to.clone() }
}

pub(super) fn without_parentheses(mut code: &Expr) -> &Expr {
    while let Expr::Nested(inner) = code {
        code = inner;
    }
    code
}
