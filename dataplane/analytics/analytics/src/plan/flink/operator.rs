//! Operators of Flink SQL, and functions with a syntax of their own.

use sqlparser::ast::{BinaryOperator, CeilFloorKind, Expr, TrimWhereField};

use super::arithmetic::as_time;
use super::calendar::{Period, part_of_time};
use super::local_time::round_locally;
use crate::error::SqlError;
use crate::expression::flink::text as flink;
use crate::expression::{Expression, Function, compare, datetime, number, text};
use crate::plan::bind::Binder;
use crate::plan::literal::{long, text_literal};
use crate::plan::operation::{
    both, checked_size, choice, comparison, either, is_time, negate_if, round, time_or_instant,
};
use crate::sql::dialect::BETWEEN_SYMMETRIC;
use crate::types::{STRING, Type};

impl Binder<'_> {
    /// Binds an expression that has other rules than in the other dialect.
    pub(in crate::plan) fn flink_expression(
        &mut self,
        code: &Expr,
    ) -> Result<Option<Expression>, SqlError> {
        Ok(Some(match code {
            Expr::Identifier(name) => match self.scope.resolve(std::slice::from_ref(name)) {
                Err(_) if name.value.eq_ignore_ascii_case("PI") => {
                    self.flink_function("PI", &[])?
                }
                column => column?,
            },
            Expr::Array(array) => self.flink_function("ARRAY", &Vec::from_iter(&array.elem))?,
            Expr::Tuple(fields) => self.flink_function("ROW", &Vec::from_iter(fields))?,
            Expr::CompoundFieldAccess { root, access_chain } => {
                checked_size(self.access(root, access_chain)?)?
            }
            Expr::Cast { kind, expr, data_type, .. } => self.flink_cast(kind, expr, data_type)?,
            Expr::Between { expr, negated, low, high } => {
                let holds = between(self.bind(expr)?, self.bind(low)?, self.bind(high)?)?;
                checked_size(negate_if(*negated, holds))?
            }
            Expr::BinaryOp { left, op: BinaryOperator::Custom(name), right }
                if name == BETWEEN_SYMMETRIC =>
            {
                let (value, [one, other]) = (self.bind(left)?, self.pair(right)?);
                let forward = between(value.clone(), one.clone(), other.clone())?;
                checked_size(either(forward, between(value, other, one)?))?
            }
            Expr::BinaryOp { left, op: BinaryOperator::Overlaps, right } => {
                let ([start, end], [others_start, others_end]) =
                    (self.period(left)?, self.period(right)?);
                let is_before = |one, other| comparison(&compare::LESS_OR_EQUAL, one, other);
                checked_size(both(is_before(start, others_end)?, is_before(others_start, end)?))?
            }
            Expr::IsJson { expr, kind, unique_keys: None, negated } => {
                negate_if(*negated, self.is_json(expr, *kind)?)
            }
            Expr::Floor { expr, field } | Expr::Ceil { expr, field } => {
                let is_up = matches!(code, Expr::Ceil { .. });
                round_locally(self.bind(expr)?, field, |value| match field {
                    CeilFloorKind::DateTimeField(unit) if let Some(period) = Period::of(unit) => {
                        period.round(value, is_up)
                    }
                    _ if is_up => round(value, field, &number::CEIL, &datetime::CEIL),
                    _ => round(value, field, &number::FLOOR, &datetime::FLOOR),
                })?
            }
            Expr::Extract { field, expr, .. } => {
                let value = self.bind(expr)?;
                part_of_time(field, value)?
            }
            Expr::Trim { trim_where, trim_what, expr, .. } => {
                let removed = match trim_what {
                    Some(removed) => self.text(removed)?,
                    None => text_literal(" "),
                };
                let function = match trim_where {
                    Some(TrimWhereField::Leading) => &flink::TRIM_LEADING,
                    Some(TrimWhereField::Trailing) => &flink::TRIM_TRAILING,
                    Some(TrimWhereField::Both) | None => &flink::TRIM,
                };
                part_of_text(function, vec![self.text(expr)?, removed])
            }
            Expr::Substring { expr, substring_from: Some(from), substring_for, .. } => {
                let mut values = vec![self.text(expr)?, self.whole(from)?];
                values.push(match substring_for {
                    Some(count) => self.whole(count)?,
                    None => long(i64::MAX),
                });
                part_of_text(&flink::SUBSTRING, values)
            }
            Expr::Overlay { expr, overlay_what, overlay_from, overlay_for } => {
                let (value, new) = (self.text(expr)?, self.text(overlay_what)?);
                let count = match overlay_for {
                    Some(count) => self.whole(count)?,
                    None => Expression::call(&text::CHAR_LENGTH, vec![new.clone()], Type::BigInt),
                };
                let values = vec![value, new, self.whole(overlay_from)?, count];
                Expression::call(&flink::OVERLAY, values, STRING)
            }
            _ => return Ok(None),
        }))
    }

    fn pair(&mut self, code: &Expr) -> Result<[Expression; 2], SqlError> {
        match code {
            Expr::Tuple(parts) if let [one, other] = &parts[..] => {
                Ok([self.bind(one)?, self.bind(other)?])
            }
            _ => Err(SqlError::new("OVERLAPS needs a pair on each side")
                .hint("Write (start, end) OVERLAPS (start, INTERVAL '1' HOUR)")),
        }
    }

    /// The earlier and the later time of `(time, time)` or `(time, interval)`.
    fn period(&mut self, code: &Expr) -> Result<[Expression; 2], SqlError> {
        let [one, mut other] = self.pair(code)?;
        let one = time_or_instant(one)?;
        if !is_time(&other.kind) {
            other = self.flink_operator(&BinaryOperator::Plus, one.clone(), other)?;
        }
        let is_in_order = comparison(&compare::LESS_OR_EQUAL, one.clone(), other.clone())?;
        let earlier = choice(vec![(is_in_order.clone(), one.clone())], other.clone())?;
        Ok([earlier, choice(vec![(is_in_order, other)], one)?])
    }
}

fn between(value: Expression, low: Expression, high: Expression) -> Result<Expression, SqlError> {
    let (low, high) = (as_time(low, &value.kind)?, as_time(high, &value.kind)?);
    let above = comparison(&compare::GREATER_OR_EQUAL, value.clone(), low)?;
    Ok(both(above, comparison(&compare::LESS_OR_EQUAL, value, high)?))
}

/// A call whose result is not longer than its first argument.
fn part_of_text(function: &'static Function, values: Vec<Expression>) -> Expression {
    let kind = Type::Varchar(values[0].kind.text_length());
    Expression::call(function, values, kind)
}
