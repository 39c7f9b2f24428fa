//! Scalar functions and operators of Flink SQL.

use sqlparser::ast::{Expr, TrimWhereField};

use super::arithmetic::as_time;
use super::time::part_of_time;
use crate::error::{SqlError, count};
use crate::expression::flink::json::{JSON_VALUE, parse_path};
use crate::expression::flink::number::{ROUND, TRUNCATE};
use crate::expression::flink::regex::{self, JavaPatterns};
use crate::expression::flink::text as flink;
use crate::expression::{Expression, Function, Node, compare, text};
use crate::plan::bind::Binder;
use crate::plan::literal::{constant_text, long, text_literal};
use crate::plan::operation::{
    ArgumentKind, argument, balanced, boolean, both, checked_size, choice, comparison, joined,
    negate_if, prefer_float,
};
use crate::rows::Scalar;
use crate::types::{STRING, Type};

/// Functions whose arguments are texts and integers.
const FUNCTIONS: &[(&str, &[ArgumentKind], usize, &Function, Type)] = &[
    ("INITCAP", &[ArgumentKind::Text], 1, &flink::INITCAP, STRING),
    ("JSON_VALUE", &[ArgumentKind::Text; 2], 2, &JSON_VALUE, STRING),
    ("LEFT", &[ArgumentKind::Text, ArgumentKind::Whole], 2, &flink::LEFT, STRING),
    (
        "LPAD",
        &[ArgumentKind::Text, ArgumentKind::Whole, ArgumentKind::Text],
        3,
        &flink::LPAD,
        STRING,
    ),
    ("REGEXP", &[ArgumentKind::Text; 2], 2, &regex::REGEXP, Type::Boolean),
    (
        "REGEXP_EXTRACT",
        &[ArgumentKind::Text, ArgumentKind::Text, ArgumentKind::Whole],
        2,
        &regex::REGEXP_EXTRACT,
        STRING,
    ),
    ("REGEXP_REPLACE", &[ArgumentKind::Text; 3], 3, &regex::REGEXP_REPLACE, STRING),
    ("REPEAT", &[ArgumentKind::Text, ArgumentKind::Whole], 2, &flink::REPEAT, STRING),
    ("REPLACE", &[ArgumentKind::Text; 3], 3, &flink::REPLACE, STRING),
    ("REVERSE", &[ArgumentKind::Text], 1, &flink::REVERSE, STRING),
    ("RIGHT", &[ArgumentKind::Text, ArgumentKind::Whole], 2, &flink::RIGHT, STRING),
    (
        "RPAD",
        &[ArgumentKind::Text, ArgumentKind::Whole, ArgumentKind::Text],
        3,
        &flink::RPAD,
        STRING,
    ),
    (
        "SPLIT_INDEX",
        &[ArgumentKind::Text, ArgumentKind::Text, ArgumentKind::Whole],
        3,
        &flink::SPLIT_INDEX,
        STRING,
    ),
];

/// Functions that both dialects have.
const SHARED: [&str; 13] = [
    "ABS",
    "CHARACTER_LENGTH",
    "CHAR_LENGTH",
    "COALESCE",
    "EXP",
    "LN",
    "LOG10",
    "LOWER",
    "MOD",
    "NULLIF",
    "POWER",
    "SQRT",
    "UPPER",
];

impl Binder<'_> {
    /// Binds an expression that has other rules than in the other dialect.
    pub(in crate::plan) fn flink_expression(
        &mut self,
        code: &Expr,
    ) -> Result<Option<Expression>, SqlError> {
        Ok(Some(match code {
            Expr::Identifier(name) => self.scope.resolve(std::slice::from_ref(name))?,
            Expr::Cast { kind, expr, data_type, .. } => self.flink_cast(kind, expr, data_type)?,
            Expr::Between { expr, negated, low, high } => {
                let value = self.bind(expr)?;
                let (low, high) = (self.bind(low)?, self.bind(high)?);
                let (low, high) = (as_time(low, &value.kind)?, as_time(high, &value.kind)?);
                let above = comparison(&compare::GREATER_OR_EQUAL, value.clone(), low)?;
                let below = comparison(&compare::LESS_OR_EQUAL, value, high)?;
                checked_size(negate_if(*negated, both(above, below)))?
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

    /// Calls a function for single rows.
    pub(in crate::plan) fn flink_function(
        &mut self,
        name: &str,
        written: &[&Expr],
    ) -> Result<Expression, SqlError> {
        if let ("TIMESTAMPDIFF" | "TIMESTAMPADD", [unit, one, other]) = (name, written) {
            return self.time_arithmetic(name, unit, one, other);
        }
        let values = written.iter().map(|value| self.bind(value));
        let mut values = values.collect::<Result<Vec<Expression>, SqlError>>()?;
        if ["COALESCE", "GREATEST", "IF", "IFNULL", "LEAST", "NVL"].contains(&name) {
            prefer_float(values.iter_mut().collect());
        }
        if let Some(call) = self.time_function(name, &values)? {
            return Ok(call);
        }
        self.check_constants(name, &values)?;
        let text = |value: &Expression| argument(value.clone(), ArgumentKind::Text);
        match (name, values.as_slice()) {
            ("CONCAT", [_, ..]) => {
                let parts = values.iter().map(text).collect::<Result<Vec<_>, SqlError>>()?;
                Ok(balanced(parts, &joined))
            }
            ("IF", [condition, yes, no]) => {
                let condition = boolean(condition.clone(), "IF")?;
                checked_size(choice(vec![(condition, yes.clone())], no.clone())?)
            }
            ("IFNULL" | "NVL", [_, _]) => self.scalar("COALESCE", values),
            ("GREATEST" | "LEAST", [first, rest @ ..]) => {
                let order = match name {
                    "GREATEST" => &compare::GREATER_OR_EQUAL,
                    _ => &compare::LESS_OR_EQUAL,
                };
                let mut best = first.clone();
                for other in rest {
                    let keeps = comparison(order, best.clone(), other.clone())?;
                    let changes =
                        Expression::call(&compare::NOT, vec![keeps.clone()], Type::Boolean);
                    // Without a result if a value is NULL.
                    let null = Expression::literal(Type::Null, Scalar::Null);
                    let branches = vec![(keeps, best), (changes, other.clone())];
                    best = checked_size(choice(branches, null)?)?;
                }
                Ok(best)
            }
            ("LTRIM", [value]) => Ok(Expression::call(
                &text::TRIM_LEADING,
                vec![text(value)?, text_literal(" ")],
                STRING,
            )),
            ("RTRIM", [value]) => Ok(Expression::call(
                &text::TRIM_TRAILING,
                vec![text(value)?, text_literal(" ")],
                STRING,
            )),
            ("LOCATE", [part, value]) | ("INSTR", [value, part]) => Ok(Expression::call(
                &text::POSITION,
                vec![text(part)?, text(value)?],
                Type::Integer,
            )),
            ("ROUND" | "TRUNCATE", [value]) => {
                let zero = Expression::literal(Type::Integer, Scalar::Long(0));
                rounded(name, value, zero)
            }
            ("ROUND" | "TRUNCATE", [value, digits]) => rounded(name, value, digits.clone()),
            (name, _) if SHARED.contains(&name) => self.scalar(name, values),
            _ => known(name, values),
        }
    }

    /// Refuses a constant path or regular expression with an error, which would otherwise be found for each row.
    fn check_constants(&self, name: &str, values: &[Expression]) -> Result<(), SqlError> {
        let constant = |at: usize| constant_text(values.get(at)?);
        match constant(1) {
            Some(path) if name == "JSON_VALUE" => _ = parse_path(path)?,
            Some(regex) if name.starts_with("REGEXP") => {
                _ = JavaPatterns::default().get(regex, "")?
            }
            _ => {}
        }
        let names_group = |new: &str| {
            new.split('$').skip(1).any(|it| it.starts_with(|it: char| it.is_ascii_digit()))
        };
        if name == "REGEXP_REPLACE" && constant(2).is_some_and(names_group) {
            let message =
                "as in Flink, REGEXP_REPLACE takes $1 as text. REGEXP_EXTRACT returns a group";
            self.catalog.warn(message.to_owned());
        }
        Ok(())
    }
}

/// A call whose result is not longer than its first argument.
fn part_of_text(function: &'static Function, values: Vec<Expression>) -> Expression {
    let kind = Type::Varchar(values[0].kind.text_length());
    Expression::call(function, values, kind)
}

/// `ROUND(number, digits)` and `TRUNCATE(number, digits)`
fn rounded(name: &str, value: &Expression, digits: Expression) -> Result<Expression, SqlError> {
    let value = argument(value.clone(), ArgumentKind::Number)?;
    let digits = argument(digits, ArgumentKind::Whole)?;
    let kind = match (&value.kind, &digits.node) {
        (Type::Decimal { precision, scale }, Node::Literal(Scalar::Long(digits))) => {
            let new = u8::try_from(*digits).unwrap_or(0).min(*scale);
            Type::Decimal { precision: (precision - scale + new + 1).min(38), scale: new }
        }
        (kind, _) => kind.clone(),
    };
    let function = if name == "ROUND" { &ROUND } else { &TRUNCATE };
    Ok(Expression::call(function, vec![value, digits], kind))
}

/// Calls a function of [`FUNCTIONS`].
fn known(name: &str, values: Vec<Expression>) -> Result<Expression, SqlError> {
    let Some((_, wants, needed, function, kind)) = FUNCTIONS.iter().find(|it| it.0 == name) else {
        return Err(SqlError::new(format!(
            "there is no function {name}, or not with these arguments"
        ))
        .hint("The documentation lists the functions of the dialect. Others need Apache Flink"));
    };
    if !(*needed..=wants.len()).contains(&values.len()) {
        let most = count(wants.len(), "argument");
        let wanted = if *needed < wants.len() { format!("{needed} to {most}") } else { most };
        return Err(SqlError::new(format!("{name} takes {wanted}, not {}", values.len())));
    }
    let values = values.into_iter().zip(*wants).map(|(value, want)| {
        argument(value, *want).map_err(|error| SqlError::new(format!("{name}: {error}")))
    });
    let values = values.collect::<Result<Vec<Expression>, SqlError>>()?;
    Ok(Expression::call(function, values, kind.clone()))
}
