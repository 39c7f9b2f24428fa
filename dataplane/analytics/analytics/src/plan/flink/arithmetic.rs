//! Operators between two values, and the types of their results in Flink SQL.

use sqlparser::ast::BinaryOperator;

use super::cast::converted;
use crate::aggregate::{Aggregate, AggregateCall};
use crate::error::SqlError;
use crate::expression::cast::Conversion;
use crate::expression::flink::number::DECIMAL_MOD;
use crate::expression::{Expression, Node, number};
use crate::plan::bind::Binder;
use crate::plan::literal::long;
use crate::plan::operation::{binary, convert, is_time};
use crate::rows::Scalar;
use crate::time::DAY_MILLIS;
use crate::types::{DECIMAL_PRECISION, Type};

/// A result keeps this many digits after the point, also if those before it do not fit then.
const SCALE_MIN: u8 = 6;

impl Binder<'_> {
    /// An operator between two values.
    pub(in crate::plan) fn flink_operator(
        &self,
        operator: &BinaryOperator,
        left: Expression,
        right: Expression,
    ) -> Result<Expression, SqlError> {
        use BinaryOperator::{
            Divide, Eq, Gt, GtEq, Lt, LtEq, Minus, Modulo, Multiply, NotEq, Plus,
        };
        let (left_kind, right_kind) = (left.kind.clone(), right.kind.clone());
        let (left, right) = (beside(left, &right_kind), beside(right, &left_kind));
        match operator {
            Modulo => self.remainder(left, right),
            Minus if is_time(&left.kind) && is_time(&right.kind) => {
                Err(SqlError::new("the difference of two times needs a unit")
                    .hint("Write TIMESTAMPDIFF(SECOND, earlier, later)"))
            }
            Eq | NotEq | Lt | LtEq | Gt | GtEq => {
                binary(operator, as_time(left, &right_kind)?, as_time(right, &left_kind)?)
            }
            Plus | Minus | Multiply | Divide => {
                let mut result = binary(operator, left, right)?;
                if let (Type::Decimal { .. }, Some(one), Some(other)) =
                    (&result.kind, left_kind.digits(), right_kind.digits())
                {
                    result.kind = decimal(operator, one, other);
                }
                Ok(result)
            }
            operator => binary(operator, left, right),
        }
    }

    /// `MOD(number, divisor)`
    pub(super) fn remainder(
        &self,
        number: Expression,
        divisor: Expression,
    ) -> Result<Expression, SqlError> {
        let (Some(common @ Type::Decimal { scale, .. }), Some((p1, s1)), Some((p2, s2))) =
            (number.kind.common(&divisor.kind), number.kind.digits(), divisor.kind.digits())
        else {
            return self.scalar("MOD", vec![number, divisor]);
        };
        let precision = ((p1 - s1).min(p2 - s2) + scale).min(DECIMAL_PRECISION);
        let values = vec![convert(number, &common), convert(divisor, &common)];
        Ok(Expression::call(&DECIMAL_MOD, values, Type::Decimal { precision, scale }))
    }
}

/// An integer beside a `FLOAT` becomes one. An interval beside a date has whole days.
fn beside(value: Expression, other: &Type) -> Expression {
    match (&value.kind, other) {
        (kind, Type::Real) if kind.integer_bits().is_some() => convert(value, other),
        (kind @ Type::Interval { .. }, Type::Date) => {
            let kind = kind.clone();
            let days =
                Expression::call(&number::DIVIDE, vec![value, long(DAY_MILLIS)], Type::BigInt);
            Expression::call(&number::MULTIPLY, vec![days, long(DAY_MILLIS)], kind)
        }
        _ => value,
    }
}

/// The time that a text means which is compared with one: `time > '2024-01-01'`
pub(super) fn as_time(value: Expression, other: &Type) -> Result<Expression, SqlError> {
    if !is_time(other) || !matches!(value.node, Node::Literal(Scalar::Text(_))) {
        return Ok(value);
    }
    let time = converted(value, other, Conversion::Flink).constant();
    let time = time.ok_or_else(|| SqlError::new(format!("the text is not a value of {other}")))?;
    Ok(Expression::literal(other.clone(), time))
}

/// The type of the result for decimals with this precision and scale.
fn decimal(operator: &BinaryOperator, (p1, s1): (u8, u8), (p2, s2): (u8, u8)) -> Type {
    let (whole, scale) = match operator {
        BinaryOperator::Multiply => (p1 - s1 + p2 - s2 + 1, s1 + s2),
        BinaryOperator::Divide => (p1 - s1 + s2, (s1 + p2 + 1).max(SCALE_MIN)),
        _ => ((p1 - s1).max(p2 - s2) + 1, s1.max(s2)),
    };
    let scale = scale.min(DECIMAL_PRECISION.saturating_sub(whole).max(SCALE_MIN));
    Type::Decimal { precision: (whole + scale).min(DECIMAL_PRECISION), scale }
}

/// Gives a call the type that it has in Flink. `argument` is the type of its argument as written.
pub(super) fn with_flink_type(call: AggregateCall, argument: &Type) -> AggregateCall {
    use Aggregate::{Average, Deviation, Sum, Variance};
    let decimal = |scale| Type::Decimal { precision: DECIMAL_PRECISION, scale };
    let kind = match (call.function, argument) {
        (Sum, Type::Decimal { scale, .. }) => decimal(*scale),
        (Average | Variance { .. } | Deviation { .. }, Type::Decimal { scale, .. }) => {
            decimal(SCALE_MIN.max(*scale))
        }
        (Sum, Type::Real) => Type::Real,
        (Variance { .. } | Deviation { .. }, kind) if kind.integer_bits().is_some() => Type::BigInt,
        (Variance { .. } | Deviation { .. }, Type::Real) => Type::Real,
        _ => return call,
    };
    AggregateCall { kind, ..call }
}
