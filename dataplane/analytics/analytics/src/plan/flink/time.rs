//! Functions of times in Flink SQL.

use date_pattern::{DateTimeFormatter, SimpleDateFormat};

use sqlparser::ast::DateTimeField;

use super::calendar::part_of_time;
use super::cast::converted;
use crate::error::SqlError;
use crate::expression::cast::Conversion;
use crate::expression::datetime::Compiled;
use crate::expression::flink::calendar::{CONVERT_TZ, find_zone};
use crate::expression::flink::time as flink;
use crate::expression::{Expression, Node, number};
use crate::plan::bind::Binder;
use crate::plan::call::SAME;
use crate::plan::literal::{constant_text, long, text_literal};
use crate::plan::operation::{ArgumentKind, argument, convert, time_or_instant};
use crate::rows::Scalar;
use crate::types::{STRING, Type};

const SQL_PATTERN: &str = "yyyy-MM-dd HH:mm:ss";

impl Binder<'_> {
    /// Calls a function of times. Returns `None` if there is none with this name and number of arguments.
    pub(super) fn time_function(
        &self,
        name: &str,
        values: &[Expression],
    ) -> Result<Option<Expression>, SqlError> {
        let field = match name {
            "YEAR" => Some(DateTimeField::Year),
            "QUARTER" => Some(DateTimeField::Quarter),
            "MONTH" => Some(DateTimeField::Month),
            "WEEK" => Some(DateTimeField::Week(None)),
            "DAYOFYEAR" => Some(DateTimeField::Doy),
            "DAYOFWEEK" => Some(DateTimeField::Dow),
            "DAYOFMONTH" => Some(DateTimeField::Day),
            "HOUR" => Some(DateTimeField::Hour),
            "MINUTE" => Some(DateTimeField::Minute),
            "SECOND" => Some(DateTimeField::Second),
            _ => None,
        };
        let text = |value: &Expression| argument(value.clone(), ArgumentKind::Text);
        Ok(Some(match (name, values) {
            (_, [time]) if let Some(field) = field => part_of_time(&field, time.clone())?,
            ("NOW" | "PROCTIME" | "CURRENT_ROW_TIMESTAMP", []) => self.current_time(name)?,
            ("DATE_FORMAT", [written, pattern]) if written.kind.is_text() => {
                text_of_time(time_of_text(written.clone()), Some(pattern))?
            }
            ("DATE_FORMAT", [time, pattern]) => {
                formatter(pattern)?;
                let values = vec![time_or_instant(time.clone())?, text(pattern)?];
                Expression::call(&flink::DATE_FORMAT, with_zone(values, &time.kind), STRING)
            }
            ("TO_TIMESTAMP", [value]) => {
                converted(text(value)?, &Type::Timestamp, Conversion::FlinkOrNull)
            }
            ("TO_TIMESTAMP", [value, pattern]) => {
                formatter(pattern)?.iter().for_each(|it| self.warn_of_ignored_letters(it));
                let values = vec![text(value)?, text(pattern)?];
                Expression::call(&flink::TO_TIMESTAMP, values, Type::Timestamp)
            }
            ("TO_DATE", [value]) => converted(text(value)?, &Type::Date, Conversion::FlinkOrNull),
            ("TO_DATE", [value, pattern]) => {
                let values = vec![text(value)?, old_pattern(Some(pattern))?];
                Expression::call(&flink::TO_DATE, values, Type::Date)
            }
            ("CONVERT_TZ", [written, from, to]) => {
                [from, to]
                    .into_iter()
                    .filter_map(constant_text)
                    .try_for_each(|it| find_zone(it).map(drop))?;
                let values = vec![time_of_text(text(written)?), text(from)?, text(to)?];
                text_of_time(Expression::call(&CONVERT_TZ, values, Type::Timestamp), None)?
            }
            ("UNIX_TIMESTAMP", []) => {
                let now = Expression { kind: Type::Timestamp, ..self.current_time("NOW")? };
                part_of_time(&DateTimeField::Epoch, now)?
            }
            ("TO_TIMESTAMP_LTZ", [value, precision]) => {
                self.catalog.as_instant(time_of_number(value, precision)?)
            }
            ("UNIX_TIMESTAMP", [value, pattern @ ..]) if pattern.len() < 2 => {
                let values = vec![text(value)?, old_pattern(pattern.first())?];
                let values = with_zone(values, &self.catalog.instant_type());
                Expression::call(&flink::UNIX_TIMESTAMP, values, Type::BigInt)
            }
            ("FROM_UNIXTIME", [seconds, pattern @ ..]) if pattern.len() < 2 => {
                let seconds =
                    convert(argument(seconds.clone(), ArgumentKind::Whole)?, &Type::BigInt);
                let millis =
                    Expression::call(&number::MULTIPLY, vec![seconds, long(1_000)], Type::BigInt);
                text_of_time(
                    Expression::call(&SAME, vec![millis], self.catalog.instant_type()),
                    pattern.first(),
                )?
            }
            _ => return Ok(None),
        }))
    }

    fn warn_of_ignored_letters(&self, pattern: &DateTimeFormatter) {
        let ignored = [
            (
                pattern.has_letter("XxZz"),
                "the time zone of the text. UNIX_TIMESTAMP(text, pattern) applies it",
            ),
            (
                pattern.has_letter("hK") && !pattern.has_letter("a"),
                "the hour h without the AM/PM marker a. Write HH",
            ),
            (pattern.has_letter("Y"), "the year Y. Write yyyy"),
        ];
        for (_, what) in ignored.iter().filter(|(is_ignored, _)| *is_ignored) {
            self.catalog.warn(format!("as in Flink, TO_TIMESTAMP ignores {what}"));
        }
    }
}

fn time_of_text(text: Expression) -> Expression {
    Expression::call(&flink::READ_LENIENTLY, vec![text, text_literal(SQL_PATTERN)], Type::Timestamp)
}

fn text_of_time(time: Expression, pattern: Option<&Expression>) -> Result<Expression, SqlError> {
    let values = with_zone(vec![time.clone(), old_pattern(pattern)?], &time.kind);
    Ok(Expression::call(&flink::WRITE_TIME, values, STRING))
}

/// Adds the zone of a type of instants to arguments.
fn with_zone(mut values: Vec<Expression>, kind: &Type) -> Vec<Expression> {
    values.extend(kind.zone().map(|zone| text_literal(zone.name())));
    values
}

/// Checks a constant pattern of `DateTimeFormatter`.
fn formatter(pattern: &Expression) -> Result<Option<DateTimeFormatter>, SqlError> {
    let parse = |text| Compiled::new(DateTimeFormatter::parse).get(text).cloned();
    Ok(constant_text(pattern).map(parse).transpose()?)
}

/// Checks a pattern of `SimpleDateFormat`.
fn old_pattern(pattern: Option<&Expression>) -> Result<Expression, SqlError> {
    let pattern = pattern.cloned().unwrap_or_else(|| text_literal(SQL_PATTERN));
    constant_text(&pattern)
        .map_or(Ok(()), |text| Compiled::new(SimpleDateFormat::parse).get(text).map(drop))?;
    argument(pattern, ArgumentKind::Text)
}

/// `TO_TIMESTAMP_LTZ(number, precision)`
fn time_of_number(value: &Expression, precision: &Expression) -> Result<Expression, SqlError> {
    let millis = match precision.node {
        Node::Literal(Scalar::Long(0)) => 1_000.0,
        Node::Literal(Scalar::Long(3)) => 1.0,
        _ => {
            return Err(SqlError::new("TO_TIMESTAMP_LTZ has the precisions 0 and 3")
                .hint("Write 0 for seconds, or 3 for milliseconds"));
        }
    };
    let count = match value.kind {
        Type::Decimal { .. } => converted(value.clone(), &Type::BigInt, Conversion::Flink),
        _ => value.clone(),
    };
    let millis = Expression::literal(Type::Double, Scalar::Double(millis));
    let values = vec![argument(count, ArgumentKind::Double)?, millis];
    Ok(Expression::call(&flink::TO_TIMESTAMP_LTZ, values, Type::Timestamp))
}
