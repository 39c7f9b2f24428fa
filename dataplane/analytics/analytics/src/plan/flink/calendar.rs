//! Units of time in Flink SQL: the parts of a time, rounding, and arithmetic with weeks and months.

use sqlparser::ast::{BinaryOperator, DateTimeField, Expr, Interval, Value};

use super::cast::{converted, without_parentheses};
use crate::error::SqlError;
use crate::expression::cast::Conversion;
use crate::expression::flink::calendar;
use crate::expression::{Expression, Function, compare, number};
use crate::plan::bind::Binder;
use crate::plan::literal::{long, unit_of};
use crate::plan::operation::{
    ArgumentKind, argument, checked_size, choice, comparison, convert, extract, is_time, local,
    time_or_instant,
};
use crate::sql::Dialect;
use crate::time::DAY_MILLIS;
use crate::types::{Type, Unit};

/// The units of `TIMESTAMPADD` and `TIMESTAMPDIFF`.
const UNITS: [(&str, Period); 8] = [
    ("SECOND", Period::Millis(1_000)),
    ("MINUTE", Period::Millis(60_000)),
    ("HOUR", Period::Millis(3_600_000)),
    ("DAY", Period::Millis(DAY_MILLIS)),
    ("WEEK", WEEK),
    ("MONTH", Period::Months(1)),
    ("QUARTER", Period::Months(3)),
    ("YEAR", Period::Months(12)),
];
const WEEK: Period = Period::Millis(7 * DAY_MILLIS);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Period {
    Millis(i64),
    Months(i64),
}

impl Period {
    /// The period of a unit of `FLOOR` and `CEIL` that the other dialect does not have.
    pub(super) fn of(field: &DateTimeField) -> Option<Period> {
        Some(match field {
            DateTimeField::Millisecond => Period::Millis(1),
            DateTimeField::Week(None) => WEEK,
            DateTimeField::Quarter => Period::Months(3),
            DateTimeField::Decade => Period::Months(120),
            DateTimeField::Century => Period::Months(1_200),
            DateTimeField::Millennium => Period::Months(12_000),
            _ => return None,
        })
    }

    pub(super) fn round(self, time: Expression, is_up: bool) -> Result<Expression, SqlError> {
        let time = argument(time, ArgumentKind::Time)?;
        let kind = time.kind.clone();
        let start = match self {
            WEEK => Expression::call(&calendar::START_OF_WEEK, vec![time.clone()], kind),
            Period::Millis(_) => return Ok(time),
            Period::Months(months) => {
                // Centuries and millennia begin with the year 1.
                let values = vec![time.clone(), long(months), long((120 < months).into())];
                Expression::call(&calendar::START_OF_MONTHS, values, kind)
            }
        };
        if !is_up {
            return Ok(start);
        }
        let is_start = comparison(&compare::EQUAL, time, start.clone())?;
        checked_size(choice(vec![(is_start, start.clone())], self.add(start, long(1)))?)
    }

    fn add(self, time: Expression, count: Expression) -> Expression {
        let (function, length, kind) = match (self, time.kind.clone()) {
            (Period::Months(months), kind) => (&calendar::ADD_MONTHS, months, kind),
            (Period::Millis(millis @ ..DAY_MILLIS), Type::Date) => {
                (&number::ADD, millis, Type::Timestamp)
            }
            (Period::Millis(millis), kind) => (&number::ADD, millis, kind),
        };
        Expression::call(function, vec![time, with_number(&number::MULTIPLY, count, length)], kind)
    }
}

fn with_number(function: &'static Function, value: Expression, number: i64) -> Expression {
    Expression::call(function, vec![value, long(number)], Type::BigInt)
}

/// `EXTRACT(unit FROM time)`, which is a whole number.
pub(super) fn part_of_time(
    field: &DateTimeField,
    value: Expression,
) -> Result<Expression, SqlError> {
    let of_date = |function| {
        Ok(Expression::call(
            function,
            vec![argument(value.clone(), ArgumentKind::Time)?],
            Type::BigInt,
        ))
    };
    let of_second = |factor| {
        let millis = with_number(&number::MOD, argument(value.clone(), ArgumentKind::Time)?, 1_000);
        Ok(with_number(&number::MULTIPLY, millis, factor))
    };
    match field {
        DateTimeField::Epoch if is_time(&value.kind) => {
            // As in Flink, an instant counts as its local time.
            Ok(with_number(&number::DIVIDE, local(value), 1_000))
        }
        DateTimeField::Quarter => {
            let month = with_number(&number::ADD, extract(Unit::Month, value)?, 2);
            Ok(with_number(&number::DIVIDE, month, 3))
        }
        DateTimeField::Millennium => of_date(&calendar::MILLENNIUM),
        DateTimeField::Century => of_date(&calendar::CENTURY),
        DateTimeField::Decade => of_date(&calendar::DECADE),
        DateTimeField::Isoyear => of_date(&calendar::ISOYEAR),
        DateTimeField::Week(None) => of_date(&calendar::WEEK),
        DateTimeField::Doy => of_date(&calendar::DAYOFYEAR),
        DateTimeField::Dow => of_date(&calendar::DAYOFWEEK),
        DateTimeField::Isodow => of_date(&calendar::ISODOW),
        DateTimeField::Millisecond => of_second(1),
        DateTimeField::Microsecond => of_second(1_000),
        DateTimeField::Nanosecond => of_second(1_000_000),
        field => Ok(converted(extract(unit_of(field)?, value)?, &Type::BigInt, Conversion::Flink)),
    }
}

/// The number of months, if the code is an interval of months or years. Only `+` and `-` accept such an interval.
fn months_of(code: &Expr) -> Option<i64> {
    let Expr::Interval(Interval { value, leading_field, last_field, .. }) =
        without_parentheses(code)
    else {
        return None;
    };
    let Expr::Value(value) = &**value else { return None };
    let Value::SingleQuotedString(text) = &value.value else { return None };
    let (sign, text) = text.strip_prefix('-').map_or((1, text.as_str()), |rest| (-1, rest));
    let number = |text: &str| text.parse::<u32>().ok().map(i64::from);
    let months = match (leading_field.as_ref()?, last_field) {
        (DateTimeField::Month, None) => number(text)?,
        (DateTimeField::Year, None) => 12 * number(text)?,
        (DateTimeField::Year, Some(DateTimeField::Month)) => {
            let (years, months) = text.split_once('-')?;
            12 * number(years)? + number(months).filter(|months| *months < 12)?
        }
        _ => return None,
    };
    Some(sign * months)
}

impl Binder<'_> {
    /// `time + INTERVAL '2' MONTH`. `None` for all other operations.
    pub(in crate::plan) fn moved_by_months(
        &self,
        time: &Expression,
        operator: &BinaryOperator,
        interval: &Expr,
    ) -> Option<Result<Expression, SqlError>> {
        let months = match (self.catalog.dialect, operator) {
            (Dialect::Flink, BinaryOperator::Plus) => months_of(interval)?,
            (Dialect::Flink, BinaryOperator::Minus) => -months_of(interval)?,
            _ => return None,
        };
        Some(time_or_instant(time.clone()).map(|time| Period::Months(1).add(time, long(months))))
    }

    /// `TIMESTAMPDIFF(unit, earlier, later)` and `TIMESTAMPADD(unit, number, time)`
    pub(super) fn time_arithmetic(
        &mut self,
        name: &str,
        unit: &Expr,
        one: &Expr,
        other: &Expr,
    ) -> Result<Expression, SqlError> {
        let written = unit.to_string().to_uppercase();
        let written = written.strip_prefix("SQL_TSI_").unwrap_or(&written);
        let (_, period) =
            UNITS.into_iter().find(|(known, _)| *known == written).ok_or_else(|| {
                SqlError::new(format!(
                    "{name} has the units {}",
                    UNITS.map(|(name, _)| name).join(", ")
                ))
            })?;
        let (one, other) = (self.bind(one)?, time_or_instant(self.bind(other)?)?);
        if name == "TIMESTAMPADD" {
            return Ok(
                period.add(other, convert(argument(one, ArgumentKind::Whole)?, &Type::BigInt))
            );
        }
        let one = time_or_instant(one)?;
        let [one, other] =
            if one.kind == other.kind { [one, other] } else { [one, other].map(local) };
        let (function, values, length) = match period {
            Period::Millis(millis) => (&number::SUBTRACT, vec![other, one], millis),
            Period::Months(months) => (&calendar::MONTHS_BETWEEN, vec![one, other], months),
        };
        let difference = Expression::call(function, values, Type::BigInt);
        Ok(Expression::call(&number::DIVIDE, vec![difference, long(length)], Type::Integer))
    }
}
