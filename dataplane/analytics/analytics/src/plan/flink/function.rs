//! Scalar functions of Flink SQL.

use std::f64::consts;

use sqlparser::ast::Expr;

use super::cast::converted;
use super::collection::collection_function;
use crate::error::{NEEDS_FLINK, SqlError, count};
use crate::expression::cast::Conversion;
use crate::expression::flink::regex::{self, JavaPatterns};
use crate::expression::flink::{encoding, number, text as flink, url};
use crate::expression::{Expression, Function, Node, compare, text};
use crate::plan::bind::Binder;
use crate::plan::literal::{boolean_literal, constant_text, long, text_literal};
use crate::plan::operation::ArgumentKind::{self, Bytes, Double, Text, Whole};
use crate::plan::operation::{
    argument, balanced, boolean, checked_size, choice, comparison, joined, prefer_float,
};
use crate::rows::Scalar;
use crate::types::{STRING, STRING_LENGTH, Type};

/// Functions with fixed kinds of arguments. A name has an entry for each number of arguments.
const FUNCTIONS: &[(&str, &[ArgumentKind], &Function, Type)] = &[
    ("ACOS", &[Double], &number::ACOS, Type::Double),
    ("ASCII", &[Text], &encoding::ASCII, Type::Integer),
    ("ASIN", &[Double], &number::ASIN, Type::Double),
    ("ATAN", &[Double], &number::ATAN, Type::Double),
    ("ATAN2", &[Double, Double], &number::ATAN2, Type::Double),
    ("BIN", &[Whole], &encoding::BIN, STRING),
    ("CHR", &[Whole], &encoding::CHR, STRING),
    ("COS", &[Double], &number::COS, Type::Double),
    ("COSH", &[Double], &number::COSH, Type::Double),
    ("COT", &[Double], &number::COT, Type::Double),
    ("DECODE", &[Bytes, Text], &encoding::DECODE, STRING),
    ("DEGREES", &[Double], &number::DEGREES, Type::Double),
    ("ENCODE", &[Text, Text], &encoding::ENCODE, Type::Binary(STRING_LENGTH)),
    ("FROM_BASE64", &[Text], &encoding::FROM_BASE64, STRING),
    ("HEX", &[Whole], &encoding::HEX, STRING),
    ("INITCAP", &[Text], &flink::INITCAP, STRING),
    ("INSTR", &[Text, Text, Whole, Whole], &flink::INSTR, Type::Integer),
    ("LEFT", &[Text, Whole], &flink::LEFT, STRING),
    ("LOCATE", &[Text, Text, Whole], &flink::LOCATE, Type::Integer),
    ("LOG", &[Double, Double], &number::LOG, Type::Double),
    ("LPAD", &[Text, Whole, Text], &flink::LPAD, STRING),
    ("MD5", &[Text], &encoding::MD5, STRING),
    ("PARSE_URL", &[Text, Text], &url::PARSE_URL, STRING),
    ("PARSE_URL", &[Text, Text, Text], &url::URL_PARAMETER, STRING),
    ("RADIANS", &[Double], &number::RADIANS, Type::Double),
    ("REGEXP", &[Text, Text], &regex::REGEXP, Type::Boolean),
    ("REGEXP_EXTRACT", &[Text, Text], &regex::REGEXP_EXTRACT, STRING),
    ("REGEXP_EXTRACT", &[Text, Text, Whole], &regex::REGEXP_EXTRACT, STRING),
    ("REGEXP_REPLACE", &[Text, Text, Text], &regex::REGEXP_REPLACE, STRING),
    ("REPEAT", &[Text, Whole], &flink::REPEAT, STRING),
    ("REPLACE", &[Text, Text, Text], &flink::REPLACE, STRING),
    ("REVERSE", &[Text], &flink::REVERSE, STRING),
    ("RIGHT", &[Text, Whole], &flink::RIGHT, STRING),
    ("RPAD", &[Text, Whole, Text], &flink::RPAD, STRING),
    ("SHA1", &[Text], &encoding::SHA1, STRING),
    ("SHA2", &[Text, Whole], &encoding::SHA2, STRING),
    ("SIN", &[Double], &number::SIN, Type::Double),
    ("SINH", &[Double], &number::SINH, Type::Double),
    ("SPLIT_INDEX", &[Text, Text, Whole], &flink::SPLIT_INDEX, STRING),
    ("TAN", &[Double], &number::TAN, Type::Double),
    ("TANH", &[Double], &number::TANH, Type::Double),
    ("TO_BASE64", &[Bytes], &encoding::TO_BASE64, STRING),
];

/// Functions whose results do not depend on the records alone. A replay after a crash could not repeat them.
const RANDOM: [&str; 3] = ["RAND", "RAND_INTEGER", "UUID"];

/// Functions that both dialects have.
const SHARED: [&str; 12] = [
    "ABS",
    "CHARACTER_LENGTH",
    "CHAR_LENGTH",
    "COALESCE",
    "EXP",
    "LN",
    "LOG10",
    "LOWER",
    "NULLIF",
    "POWER",
    "SQRT",
    "UPPER",
];

impl Binder<'_> {
    /// Calls a function for single rows.
    pub(in crate::plan) fn flink_function(
        &mut self,
        name: &str,
        written: &[&Expr],
    ) -> Result<Expression, SqlError> {
        if let ("TIMESTAMPDIFF" | "TIMESTAMPADD", [unit, one, other]) = (name, written) {
            return self.time_arithmetic(name, unit, one, other);
        }
        if let Some(call) = self.json_function(name, written)? {
            return Ok(call);
        }
        let values = written.iter().map(|value| self.bind(value));
        let mut values = values.collect::<Result<Vec<Expression>, SqlError>>()?;
        if ["COALESCE", "GREATEST", "IF", "IFNULL", "LEAST", "NVL"].contains(&name) {
            prefer_float(values.iter_mut().collect());
        }
        if let Some(call) = self.time_function(name, &values)? {
            return Ok(call);
        }
        if let Some(call) = collection_function(name, &values)? {
            return checked_size(call);
        }
        self.check_constants(name, &values)?;
        let text = |value: &Expression| argument(value.clone(), ArgumentKind::Text);
        match (name, values.as_slice()) {
            ("CONCAT", [_, ..]) => {
                let parts = values.iter().map(text).collect::<Result<Vec<_>, SqlError>>()?;
                Ok(balanced(parts, &joined))
            }
            ("CONCAT_WS", [_, ..]) => {
                let parts = values.iter().map(text).collect::<Result<_, SqlError>>()?;
                Ok(Expression::call(&flink::CONCAT_WS, parts, STRING))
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
            ("INSTR", [_, _, _]) => known(name, [values, vec![long(1)]].concat()),
            ("MOD", [one, other]) => self.remainder(one.clone(), other.clone()),
            ("PI", []) => Ok(double(consts::PI)),
            ("E", []) => Ok(double(consts::E)),
            ("LOG", [_]) => self.scalar("LN", values),
            ("LOG2", [value]) => known("LOG", vec![double(2.0), value.clone()]),
            ("SIGN", [value]) => sign(argument(value.clone(), ArgumentKind::Number)?),
            ("HEX", [value]) if value.kind.is_text() => {
                Ok(Expression::call(&encoding::HEX_OF_TEXT, values, STRING))
            }
            ("TO_BASE64", [value]) if value.kind.is_text() => {
                let bytes = converted(value.clone(), &Type::Binary(STRING_LENGTH), Conversion::Flink);
                known(name, vec![bytes])
            }
            ("SHA224" | "SHA256" | "SHA384" | "SHA512", [value]) => {
                let bits = name["SHA".len()..].parse().expect("the names end with a number");
                known("SHA2", vec![value.clone(), long(bits)])
            }
            ("IS_ALPHA", [value]) => Ok(test_of_text(&flink::IS_ALPHA, value)),
            // As in Flink, only the type of a number counts.
            ("IS_DIGIT", [value]) if value.kind.integer_bits().is_some() => Ok(boolean_literal(true)),
            ("IS_DIGIT", [value]) => Ok(test_of_text(&flink::IS_DIGIT, value)),
            ("IS_DECIMAL", [value]) if value.kind.is_number() => {
                Ok(boolean_literal(!matches!(value.kind, Type::Decimal { .. })))
            }
            ("IS_DECIMAL", [value]) => Ok(test_of_text(&flink::IS_DECIMAL, value)),
            (name, _) if RANDOM.contains(&name) => {
                Err(SqlError::new(format!("{name} is not supported, because results must be the same after a restart"))
                    .hint("Derive the value from the record, as in MD5 of a column with METADATA FROM 'sequence-number'"))
            }
            (name, _) if SHARED.contains(&name) => self.scalar(name, values),
            _ => known(name, values),
        }
    }

    /// Refuses a constant regular expression with an error, which would otherwise be found for each row.
    fn check_constants(&self, name: &str, values: &[Expression]) -> Result<(), SqlError> {
        let constant = |at: usize| constant_text(values.get(at)?);
        if let Some(regex) = constant(1).filter(|_| name.starts_with("REGEXP")) {
            JavaPatterns::default().get(regex, "")?;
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

fn double(number: f64) -> Expression {
    Expression::literal(Type::Double, Scalar::Double(number))
}

/// `SIGN(number)`, which has the type of the number.
fn sign(value: Expression) -> Result<Expression, SqlError> {
    let zero = Expression::literal(Type::Integer, Scalar::Long(0));
    let branch = |order, sign| {
        let sign = converted(long(sign), &value.kind, Conversion::Flink);
        Ok::<_, SqlError>((comparison(order, value.clone(), zero.clone())?, sign))
    };
    checked_size(choice(vec![branch(&compare::GREATER, 1)?, branch(&compare::LESS, -1)?], value)?)
}

/// A test that is false for NULL, and for values that are not texts.
fn test_of_text(function: &'static Function, value: &Expression) -> Expression {
    let holds = match value.kind.is_text() {
        true => Expression::call(function, vec![value.clone()], Type::Boolean),
        false => Expression::literal(Type::Boolean, Scalar::Null),
    };
    Expression::call(&compare::IS_TRUE, vec![holds], Type::Boolean)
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
    let function = if name == "ROUND" { &number::ROUND } else { &number::TRUNCATE };
    Ok(Expression::call(function, vec![value, digits], kind))
}

/// Calls a function of [`FUNCTIONS`].
fn known(name: &str, values: Vec<Expression>) -> Result<Expression, SqlError> {
    let named = FUNCTIONS.iter().filter(|it| it.0 == name);
    let Some((_, wants, function, kind)) = named.clone().find(|it| it.1.len() == values.len())
    else {
        return Err(match named.map(|it| it.1.len()).max() {
            Some(most) => {
                SqlError::new(format!("{name} cannot have {}", count(values.len(), "argument")))
                    .hint(format!("Its longest form has {most}"))
            }
            None => {
                SqlError::new(format!("there is no function {name}, or not with these arguments"))
                    .hint(format!("The documentation lists the functions. {NEEDS_FLINK}"))
            }
        });
    };
    let values = values.into_iter().zip(*wants).map(|(value, want)| {
        argument(value, *want).map_err(|error| SqlError::new(format!("{name}: {error}")))
    });
    let values = values.collect::<Result<Vec<Expression>, SqlError>>()?;
    Ok(Expression::call(function, values, kind.clone()))
}
