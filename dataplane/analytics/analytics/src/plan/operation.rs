//! Finds the functions and types of operators from those of their operands.

use std::sync::Arc;

use sqlparser::ast::{BinaryOperator, CeilFloorKind, DateTimeField, UnaryOperator};

use super::literal::unit_of;
use crate::error::SqlError;
use crate::expression::cast::Conversion;
use crate::expression::convert::can_cast;
use crate::expression::in_list::ValueSet;
use crate::expression::{Expression, Function, Node, compare, datetime, number, text};
use crate::rows::{Scalar, array};
use crate::sql::dialect::STEP;
use crate::types::{DECIMAL_PRECISION, TEXT_LENGTH_MAX, Type, Unit};

/// The kind of value that a function needs as an argument.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ArgumentKind {
    Text,
    Bytes,
    Whole,
    Double,
    Time,
    /// A time, or its milliseconds.
    Millis,
    Number,
    Anything,
}

/// Checks that a value is of the kind that a function needs, and converts it.
pub(super) fn argument(value: Expression, wanted: ArgumentKind) -> Result<Expression, SqlError> {
    let kind = &value.kind;
    let (fits, name) = match wanted {
        ArgumentKind::Text => (kind.is_text(), "a text"),
        ArgumentKind::Bytes => (matches!(kind, Type::Binary(_)), "a binary value"),
        ArgumentKind::Whole => (kind.integer_bits().is_some(), "an integer"),
        ArgumentKind::Double | ArgumentKind::Number => (kind.is_number(), "a number"),
        ArgumentKind::Time => (is_time(kind), "a time"),
        ArgumentKind::Millis => (is_time(kind) || kind.integer_bits().is_some(), "a time"),
        ArgumentKind::Anything => (true, ""),
    };
    let to = match wanted {
        ArgumentKind::Text => Type::Varchar(TEXT_LENGTH_MAX),
        ArgumentKind::Bytes => Type::Binary(TEXT_LENGTH_MAX),
        ArgumentKind::Whole => Type::BigInt,
        ArgumentKind::Double | ArgumentKind::Number => Type::Double,
        ArgumentKind::Time | ArgumentKind::Millis => Type::Timestamp,
        ArgumentKind::Anything => kind.clone(),
    };
    match (fits, kind) {
        (_, Type::Null) => Ok(convert(value, &to)),
        (false, kind) => {
            Err(SqlError::new(format!("{name} is needed, not a value of type {kind}")))
        }
        (true, _) if wanted == ArgumentKind::Double => Ok(convert(value, &to)),
        (true, _) if wanted == ArgumentKind::Time => Ok(local(value)),
        (true, _) => Ok(value),
    }
}

/// The local time of an instant. Other values stay.
pub(super) fn local(value: Expression) -> Expression {
    if value.kind.zone().is_some() { cast(value, &Type::Timestamp) } else { value }
}

/// As [`argument`] for a time, but an instant stays one.
pub(super) fn time_or_instant(value: Expression) -> Result<Expression, SqlError> {
    if value.kind.zone().is_some() { Ok(value) } else { argument(value, ArgumentKind::Time) }
}

/// The largest number of parts of an expression after its functions are replaced by their bodies.
const SIZE_MAX: usize = 20_000;
/// The largest number of levels then.
const DEPTH_MAX: usize = 500;

/// The value of a longer `IN` list is looked up.
const COMPARED_ITEMS_MAX: usize = 16;

/// Checks a part of `AND`, `OR` or `||`.
pub(super) fn operand(
    operator: &BinaryOperator,
    value: Expression,
) -> Result<Expression, SqlError> {
    match operator {
        BinaryOperator::And => boolean(value, "AND"),
        BinaryOperator::Or => boolean(value, "OR"),
        _ => argument(value, ArgumentKind::Text),
    }
}

/// `left || right`
pub(super) fn joined(left: Expression, right: Expression) -> Expression {
    let kind = Type::Varchar(longer(&left.kind, &right.kind));
    Expression::call(&text::CONCAT, vec![left, right], kind)
}

/// Combines parts so that few are nested. There must be at least one.
pub(super) fn balanced(
    mut parts: Vec<Expression>,
    combine: &dyn Fn(Expression, Expression) -> Expression,
) -> Expression {
    while 1 < parts.len() {
        let mut pairs = std::mem::take(&mut parts).into_iter();
        while let Some(left) = pairs.next() {
            parts.push(match pairs.next() {
                Some(right) => combine(left, right),
                None => left,
            });
        }
    }
    parts.pop().expect("there is at least one part")
}

/// Refuses expressions that became too large, because functions that call each other repeat their arguments.
pub(super) fn checked_size(value: Expression) -> Result<Expression, SqlError> {
    let (size, depth) = (value.size(), value.depth());
    let (what, limit) = match (size, depth) {
        (..=SIZE_MAX, ..=DEPTH_MAX) => return Ok(value),
        (..=SIZE_MAX, depth) => (format!("{depth} levels"), DEPTH_MAX),
        (size, _) => (format!("{size} parts"), SIZE_MAX),
    };
    Err(SqlError::new(format!(
        "the expression has {what} after its functions are replaced by their bodies, and at most {limit} are allowed"
    ))
    .hint("Calculate parts of it in a subquery"))
}

pub(super) fn binary(
    operator: &BinaryOperator,
    left: Expression,
    right: Expression,
) -> Result<Expression, SqlError> {
    match operator {
        BinaryOperator::Eq => comparison(&compare::EQUAL, left, right),
        BinaryOperator::NotEq => comparison(&compare::NOT_EQUAL, left, right),
        BinaryOperator::Lt => comparison(&compare::LESS, left, right),
        BinaryOperator::LtEq => comparison(&compare::LESS_OR_EQUAL, left, right),
        BinaryOperator::Gt => comparison(&compare::GREATER, left, right),
        BinaryOperator::GtEq => comparison(&compare::GREATER_OR_EQUAL, left, right),
        BinaryOperator::Plus => arithmetic(&number::ADD, left, right),
        BinaryOperator::Minus => arithmetic(&number::SUBTRACT, left, right),
        BinaryOperator::Multiply => arithmetic(&number::MULTIPLY, left, right),
        BinaryOperator::Divide => arithmetic(&number::DIVIDE, left, right),
        BinaryOperator::Custom(name) if name == STEP => step(left, right),
        BinaryOperator::Modulo => {
            Err(SqlError::new("the operator % is not supported").hint("Write MOD(a, b)"))
        }
        other => Err(SqlError::new(format!("the operator {other} is not supported"))),
    }
}

pub(super) fn unary(operator: &UnaryOperator, value: Expression) -> Result<Expression, SqlError> {
    match operator {
        UnaryOperator::Not => Ok(not(boolean(value, "NOT")?)),
        UnaryOperator::Plus if value.kind.is_number() => Ok(value),
        UnaryOperator::Minus
            if value.kind.is_number() || matches!(value.kind, Type::Interval { .. }) =>
        {
            let kind = value.kind.clone();
            Ok(match value.node {
                // A literal stays one, so that functions accept it where they need one.
                Node::Literal(Scalar::Long(number)) if number != i64::MIN => {
                    Expression::literal(kind, Scalar::Long(-number))
                }
                _ => Expression::call(&number::NEGATE, vec![value], kind),
            })
        }
        _ => Err(SqlError::new(format!("{operator} cannot be applied to type {}", value.kind))),
    }
}

pub(super) fn boolean(value: Expression, place: &str) -> Result<Expression, SqlError> {
    match value.kind {
        Type::Boolean => Ok(value),
        Type::Null => Ok(convert(value, &Type::Boolean)),
        kind => {
            Err(SqlError::new(format!("{place} needs a condition, not a value of type {kind}")))
        }
    }
}

pub(super) fn not(value: Expression) -> Expression {
    Expression::call(&compare::NOT, vec![value], Type::Boolean)
}

pub(super) fn is_null(value: Expression) -> Expression {
    Expression::call(&compare::IS_NULL, vec![value], Type::Boolean)
}

pub(super) fn negate_if(is_negated: bool, value: Expression) -> Expression {
    if is_negated { not(value) } else { value }
}

pub(super) fn both(left: Expression, right: Expression) -> Expression {
    Expression { node: Node::And(Box::new(left), Box::new(right)), kind: Type::Boolean }
}

pub(super) fn either(left: Expression, right: Expression) -> Expression {
    Expression { node: Node::Or(Box::new(left), Box::new(right)), kind: Type::Boolean }
}

/// Converts a value to a type to which this is always possible.
pub(super) fn convert(value: Expression, to: &Type) -> Expression {
    if matches!(value.node, Node::Literal(Scalar::Null)) {
        return Expression::literal(to.clone(), Scalar::Null);
    }
    // Texts of different lengths are compared as they are.
    if value.kind == *to || value.kind.is_text() && to.is_text() {
        return value;
    }
    let is_literal = matches!(value.node, Node::Literal(_));
    let converted = cast(value, to);
    // A literal stays one, so that others recognize it.
    match is_literal.then(|| converted.constant()).flatten() {
        Some(value) => Expression::literal(to.clone(), value),
        None => converted,
    }
}

pub(super) fn cast(value: Expression, to: &Type) -> Expression {
    Expression { node: Node::Convert(Box::new(value), Conversion::Cast), kind: to.clone() }
}

pub(super) fn no_common_type(left: &Type, right: &Type) -> SqlError {
    let error = SqlError::new(format!("{left} and {right} have no common type"));
    if can_cast(right, left) {
        error.hint(format!("Convert one of them with CAST(… AS {left})"))
    } else if can_cast(left, right) {
        error.hint(format!("Convert one of them with CAST(… AS {right})"))
    } else {
        error
    }
}

pub(super) fn comparison(
    function: &'static Function,
    left: Expression,
    right: Expression,
) -> Result<Expression, SqlError> {
    let is_equality =
        [&compare::EQUAL, &compare::NOT_EQUAL, &compare::DISTINCT, &compare::NOT_DISTINCT]
            .contains(&function);
    if !is_equality {
        check_has_order(&left.kind)?;
    }
    Ok(Expression::call(function, comparable(left, right)?.into(), Type::Boolean))
}

/// The bytes of nested values are not in the order of their parts.
pub(super) fn check_has_order(kind: &Type) -> Result<(), SqlError> {
    match kind.is_nested() {
        true => Err(SqlError::new(format!("values of type {kind} have no order"))
            .hint("Compare their parts")),
        false => Ok(()),
    }
}

/// `value IN (items)`
pub(super) fn in_list(value: Expression, items: Vec<Expression>) -> Result<Expression, SqlError> {
    if let Some(lookup) =
        (COMPARED_ITEMS_MAX < items.len()).then(|| in_set(&value, &items)).flatten()
    {
        return Ok(lookup);
    }
    let equal = items.into_iter().map(|item| comparison(&compare::EQUAL, value.clone(), item));
    Ok(balanced(equal.collect::<Result<_, SqlError>>()?, &either))
}

/// Returns `None` unless all items are constants of a common type.
fn in_set(value: &Expression, items: &[Expression]) -> Option<Expression> {
    let kind = items.iter().try_fold(value.kind.clone(), |kind, item| kind.common(&item.kind))?;
    let like = |side: &Expression| {
        let side = comparable(convert(side.clone(), &kind), value.clone());
        side.ok().map(|[side, _]| side)
    };
    let constant = |item: &Expression| {
        let mut is_variable =
            |node: &Node| !matches!(node, Node::Literal(_) | Node::Call(..) | Node::Convert(..));
        like(item).filter(|item| !item.any(&mut is_variable))?.constant()
    };
    let constants = items.iter().map(constant).collect::<Option<Vec<Scalar>>>()?;
    let set = ValueSet::new(&array(&kind, constants)).ok()?;
    Some(Expression { node: Node::In(Box::new(like(value)?), Arc::new(set)), kind: Type::Boolean })
}

/// Converts two values so that they can be compared.
pub(super) fn comparable(left: Expression, right: Expression) -> Result<[Expression; 2], SqlError> {
    let common = left.kind.common(&right.kind);
    let common = common.ok_or_else(|| no_common_type(&left.kind, &right.kind))?;
    let is_padded = [&left, &right].iter().any(|side| matches!(side.kind, Type::Char(_)));
    Ok([left, right].map(|side| match is_padded {
        // The blanks at the end of a CHAR do not count.
        true => {
            let side = convert(side, &common);
            Expression::call(&text::WITHOUT_PADDING, vec![side], common.clone())
        }
        false => convert(side, &common),
    }))
}

/// `CASE`, whose results are converted to their common type.
pub(super) fn choice(
    branches: Vec<(Expression, Expression)>,
    otherwise: Expression,
) -> Result<Expression, SqlError> {
    let mut kind = otherwise.kind.clone();
    for (_, result) in &branches {
        let common = kind.common(&result.kind);
        kind = common.ok_or_else(|| no_common_type(&result.kind, &kind))?;
    }
    let branches = branches.into_iter().map(|(holds, result)| (holds, convert(result, &kind)));
    let node = Node::Case(branches.collect(), Box::new(convert(otherwise, &kind)));
    Ok(Expression { node, kind })
}

/// In Flink SQL, the common type of `FLOAT` and integers is `FLOAT`.
pub(super) fn prefer_float(values: Vec<&mut Expression>) {
    if values.iter().any(|value| value.kind == Type::Real) {
        for value in values.into_iter().filter(|value| value.kind.integer_bits().is_some()) {
            *value = convert(value.clone(), &Type::Real);
        }
    }
}

pub(super) fn longer(one: &Type, other: &Type) -> u32 {
    one.text_length().saturating_add(other.text_length()).min(TEXT_LENGTH_MAX)
}

pub(super) fn is_time(kind: &Type) -> bool {
    matches!(kind, Type::Date | Type::Time) || kind.is_timestamp()
}

pub(super) fn arithmetic(
    function: &'static Function,
    left: Expression,
    right: Expression,
) -> Result<Expression, SqlError> {
    let is = |others: &[&'static Function]| others.contains(&function);
    let is_sum = is(&[&number::ADD, &number::SUBTRACT]);
    let kind = match (&left.kind, &right.kind) {
        (time, Type::Interval { .. }) if is_time(time) && is_sum => time.clone(),
        (Type::Interval { .. }, time) if is_time(time) && is(&[&number::ADD]) => time.clone(),
        (one @ Type::Interval { .. }, other @ Type::Interval { .. }) if is_sum => {
            one.common(other).unwrap_or_else(|| one.clone())
        }
        (interval @ Type::Interval { .. }, whole) if whole.integer_bits().is_some() && !is_sum => {
            interval.clone()
        }
        (whole, interval @ Type::Interval { .. })
            if whole.integer_bits().is_some() && is(&[&number::MULTIPLY]) =>
        {
            interval.clone()
        }
        (interval @ Type::Interval { .. }, factor) if factor.is_number() && !is_sum => {
            let kind = interval.clone();
            let factor = convert(right, &Type::Double);
            let factor = match is(&[&number::DIVIDE]) {
                true => {
                    let one = Expression::literal(Type::Double, Scalar::Double(1.0));
                    Expression::call(&number::DIVIDE, vec![one, factor], Type::Double)
                }
                false => factor,
            };
            return Ok(Expression::call(&number::SCALE_INTERVAL, vec![left, factor], kind));
        }
        (factor, Type::Interval { .. }) if factor.is_number() && is(&[&number::MULTIPLY]) => {
            return arithmetic(function, right, left);
        }
        (one, other) if is_time(one) && is_time(other) => {
            return Err(SqlError::new("the difference of two times needs a unit")
                .hint("Write (a - b) SECOND"));
        }
        (one, other) => return numbers(function, one.clone(), other.clone(), left, right),
    };
    Ok(Expression::call(function, vec![left, right], kind))
}

pub(super) fn numbers(
    function: &'static Function,
    one: Type,
    other: Type,
    left: Expression,
    right: Expression,
) -> Result<Expression, SqlError> {
    let common = one.common(&other).filter(|common| common.is_number() || *common == Type::Null);
    let Some(common) = common else {
        return Err(SqlError::new(format!(
            "{} cannot be applied to values of type {one} and {other}",
            function.name
        )));
    };
    let kind = match &common {
        Type::TinyInt | Type::SmallInt | Type::Null => Type::Integer,
        Type::Decimal { .. } => {
            // An operand can be NULL, whose type the other one determines.
            let (precision, scale) = one.digits().or(other.digits()).unwrap_or((1, 0));
            let (others_precision, others_scale) = other.digits().unwrap_or((precision, scale));
            let kind = decimal(function, (precision, scale), (others_precision, others_scale));
            // Each operand keeps its scale.
            let keep = |value: Expression, (precision, scale): (u8, u8)| {
                convert(value, &Type::Decimal { precision, scale })
            };
            let arguments =
                vec![keep(left, (precision, scale)), keep(right, (others_precision, others_scale))];
            return Ok(Expression::call(function, arguments, kind));
        }
        common => common.clone(),
    };
    let arguments = vec![convert(left, &kind), convert(right, &kind)];
    Ok(Expression::call(function, arguments, kind))
}

/// The type of the result for decimals with this precision and scale.
pub(super) fn decimal(function: &'static Function, (p1, s1): (u8, u8), (p2, s2): (u8, u8)) -> Type {
    let (whole, scale) = if *function == number::MULTIPLY {
        (p1 - s1 + p2 - s2, s1 + s2)
    } else if *function == number::DIVIDE {
        (p1 - s1 + s2, (s1 + p2 + 1).max(6))
    } else {
        ((p1 - s1).max(p2 - s2) + 1, s1.max(s2))
    };
    // The digits before the point are more important.
    let whole = whole.min(DECIMAL_PRECISION - s1);
    let scale = scale.min(DECIMAL_PRECISION - whole).max(s1);
    Type::Decimal { precision: (whole + scale).min(DECIMAL_PRECISION), scale }
}

/// `STEP(value BY step)`
pub(super) fn step(value: Expression, step: Expression) -> Result<Expression, SqlError> {
    let is_valid = match (&value.kind, &step.kind) {
        (time, Type::Interval { .. }) => is_time(time) || matches!(time, Type::Interval { .. }),
        (one, other) => one.integer_bits().is_some() && other.integer_bits().is_some(),
    };
    if !is_valid {
        return Err(SqlError::new(format!(
            "STEP cannot be applied to {} and {}",
            value.kind, step.kind
        ))
        .hint("Write STEP(time BY INTERVAL '10' SECOND), or STEP(number BY 5)"));
    }
    if matches!(step.node, Node::Literal(Scalar::Long(..=0))) {
        return Err(SqlError::new("STEP needs a step above 0"));
    }
    let kind = value.kind.clone();
    Ok(Expression::call(&number::STEP, vec![value, step], kind))
}

/// `FLOOR(number)` or `FLOOR(time TO unit)`.
pub(super) fn round(
    value: Expression,
    field: &CeilFloorKind,
    of_number: &'static Function,
    of_time: &'static Function,
) -> Result<Expression, SqlError> {
    let kind = value.kind.clone();
    match field {
        CeilFloorKind::DateTimeField(DateTimeField::NoDateTime) => match &kind {
            kind if kind.integer_bits().is_some() => Ok(value),
            Type::Decimal { precision, scale } => {
                let whole = Type::Decimal {
                    precision: (precision - scale + 1).min(DECIMAL_PRECISION),
                    scale: 0,
                };
                Ok(Expression::call(of_number, vec![value], whole))
            }
            Type::Real | Type::Double => Ok(Expression::call(of_number, vec![value], kind)),
            _ => Err(SqlError::new(format!("{} needs a number, not {kind}", of_number.name))
                .hint("Write FLOOR(time TO MINUTE) for times")),
        },
        CeilFloorKind::DateTimeField(field) => {
            let unit = unit_of(field)?;
            if !is_time(&kind) && !matches!(kind, Type::Interval { .. }) {
                return Err(SqlError::new(format!("{} needs a time, not {kind}", of_time.name)));
            }
            Ok(Expression::call(of_time, vec![value, unit_literal(unit)], kind))
        }
        CeilFloorKind::Scale(_) => {
            Err(SqlError::new(format!("{} takes one argument", of_number.name)))
        }
    }
}

/// The position of a unit, as the functions of times need it.
pub(super) fn unit_literal(unit: Unit) -> Expression {
    let at = (0..).zip(datetime::UNITS).find(|(_, known)| *known == unit);
    Expression::literal(Type::Integer, Scalar::Long(at.map_or(0, |(at, _)| at)))
}

pub(super) fn extract(unit: Unit, value: Expression) -> Result<Expression, SqlError> {
    let value = local(value);
    let first = match value.kind {
        Type::Interval { first, .. } => Some(first),
        ref time if is_time(time) => None,
        ref kind => return Err(SqlError::new(format!("EXTRACT needs a time, not {kind}"))),
    };
    if unit == Unit::Second {
        let (function, precision) = match first {
            None => (&datetime::EXTRACT_SECOND, 5),
            Some(Unit::Second) => (&datetime::ALL_SECONDS, 18),
            Some(_) => (&datetime::EXTRACT_SECOND_OF_INTERVAL, 5),
        };
        let kind = Type::Decimal { precision, scale: 3 };
        return Ok(Expression::call(function, vec![value], kind));
    }
    let Some(first) = first else {
        let arguments = vec![value, unit_literal(unit)];
        return Ok(Expression::call(&datetime::EXTRACT, arguments, Type::BigInt));
    };
    let length = unit.millis().ok_or_else(|| {
        SqlError::new("an interval has days, hours, minutes and seconds, but no months and years")
    })?;
    let call = |function, value, number| {
        let number = Expression::literal(Type::BigInt, Scalar::Long(number));
        Expression::call(function, vec![value, number], Type::BigInt)
    };
    let count = call(&number::DIVIDE, value, length);
    // The first unit of an interval has no limit.
    Ok(match unit {
        _ if first <= unit => count,
        Unit::Hour => call(&number::MOD, count, 24),
        _ => call(&number::MOD, count, 60),
    })
}
