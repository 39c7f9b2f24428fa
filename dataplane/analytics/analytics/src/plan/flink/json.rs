//! The JSON functions of Flink SQL, with their clauses.

use std::collections::BTreeMap;

use sqlparser::ast::{Expr, JsonPredicateType};

use super::cast::{converted, without_parentheses};
use crate::aggregate::{Aggregate, AggregateCall};
use crate::error::SqlError;
use crate::expression::cast::Conversion;
use crate::expression::flink::json_path::JsonPath;
use crate::expression::flink::{collection, encoding, json, text, time};
use crate::expression::{Expression, Function, Node, compare};
use crate::plan::bind::Binder;
use crate::plan::literal::{boolean_literal, constant_text, null, text_literal};
use crate::plan::operation::{
    balanced, checked_size, choice, either, in_list, is_null, joined, not,
};
use crate::sql::JsonClause;
use crate::types::{STRING, Type};

/// The functions whose results are inserted into other JSON without quotes.
const CONSTRUCTORS: [&str; 2] = ["JSON_ARRAY", "JSON_OBJECT"];

impl Binder<'_> {
    /// Calls a JSON function. Returns `None` if there is none with this name and number of arguments.
    pub(super) fn json_function(
        &mut self,
        name: &str,
        written: &[&Expr],
    ) -> Result<Option<Expression>, SqlError> {
        let count = written.iter().take_while(|it| !matches!(it, Expr::Named { .. })).count();
        let (values, clauses) = written.split_at(count);
        let call = match (name, values) {
            ("JSON_VALUE" | "JSON_QUERY" | "JSON_EXISTS", [text, path]) => {
                let (text, path) = (self.text(text)?, self.text(path)?);
                constant_text(&path).map(JsonPath::parse).transpose()?;
                self.lookup(name, text, path, clauses)?
            }
            ("JSON_STRING", [value]) => self.json_text(value)?,
            ("JSON_ARRAY", _) => {
                let keeps_nulls = JsonClause::NullOnNull.find(clauses).is_some();
                let items = values.iter().map(|it| Ok(or_null(self.json_text(it)?, keeps_nulls)));
                enclosed("[", items.collect::<Result<_, SqlError>>()?, "]")
            }
            ("JSON_OBJECT", _) if count % 2 == 0 => self.json_object(values, clauses)?,
            _ => return Ok(None),
        };
        checked_size(call).map(Some)
    }

    /// `JSON_ARRAYAGG(value)` and `JSON_OBJECTAGG(KEY name VALUE value)`
    pub(super) fn json_aggregate(
        &mut self,
        name: &str,
        written: &[&Expr],
    ) -> Result<Expression, SqlError> {
        let count = written.iter().take_while(|it| !matches!(it, Expr::Named { .. })).count();
        let (values, clauses) = written.split_at(count);
        // Only these checks refuse aggregates and windows within the arguments.
        values.iter().try_for_each(|value| self.only(value, name).map(drop))?;
        let (part, function) = match (name, values) {
            ("JSON_ARRAYAGG", [value]) => {
                let keeps_nulls = JsonClause::NullOnNull.find(clauses).is_some();
                (or_null(self.json_text(value)?, keeps_nulls), &json::JSON_OF_ELEMENTS)
            }
            ("JSON_OBJECTAGG", [key, value]) => {
                let keeps_nulls = JsonClause::AbsentOnNull.find(clauses).is_none();
                let parts = vec![self.text(key)?, or_null(self.json_text(value)?, keeps_nulls)];
                let kind = Type::Array(Box::new(STRING));
                (Expression::call(&collection::CONSTRUCT, parts, kind), &json::JSON_OF_MEMBERS)
            }
            _ => return Err(SqlError::new(format!("{name} takes one value"))),
        };
        let parts = self.aggregated(AggregateCall {
            function: Aggregate::Collect,
            kind: Type::Array(Box::new(part.kind.clone())),
            argument: part,
            ignores_nulls: true,
            is_distinct: false,
        });
        Ok(Expression::call(function, vec![parts], STRING))
    }

    fn lookup(
        &mut self,
        name: &str,
        text: Expression,
        path: Expression,
        clauses: &[&Expr],
    ) -> Result<Expression, SqlError> {
        let has = |clause: JsonClause| clause.find(clauses).is_some();
        let wraps = has(JsonClause::Wrapper) || has(JsonClause::ConditionalWrapper);
        if wraps && name != "JSON_QUERY" {
            return Err(SqlError::new(format!("{name} cannot have WRAPPER")));
        }
        let returned = JsonClause::Returning.find(clauses).map(|it| self.bind(it)).transpose()?;
        let returned = returned.map(|it| it.kind).filter(|kind| !kind.is_text());
        if returned.is_some() && name != "JSON_VALUE" {
            return Err(SqlError::new(format!("{name} can only have RETURNING STRING")));
        }
        let call = |function: &'static Function, more: Vec<Expression>, kind| {
            Expression::call(function, [vec![text.clone(), path.clone()], more].concat(), kind)
        };
        let (result, is_missing, without_clause) = if name == "JSON_EXISTS" {
            let exists = call(&json::JSON_EXISTS, Vec::new(), Type::Boolean);
            (exists.clone(), not(exists), boolean_literal(false))
        } else {
            let found = match name {
                "JSON_VALUE" => call(&json::JSON_VALUE, Vec::new(), STRING),
                _ => {
                    let wrapping = [has(JsonClause::Wrapper), wraps].map(boolean_literal);
                    call(&json::JSON_QUERY, wrapping.into(), STRING)
                }
            };
            let result = returned.map(|kind| converted(found.clone(), &kind, Conversion::Flink));
            (result.unwrap_or_else(|| found.clone()), is_null(found), null())
        };
        let kind = result.kind.clone();
        let mut fallback = |value: JsonClause, error: JsonClause| {
            let fallback = match value.find(clauses) {
                _ if has(error) => {
                    Expression::call(&json::FAIL_FOR_PATH, vec![path.clone()], STRING)
                }
                Some(code) => self.bind(code)?,
                None => without_clause.clone(),
            };
            let is_default = fallback == without_clause;
            Ok::<_, SqlError>((converted(fallback, &kind, Conversion::Flink), is_default))
        };
        let (on_empty, is_empty_default) = fallback(JsonClause::OnEmpty, JsonClause::ErrorOnEmpty)?;
        let (on_error, is_error_default) = fallback(JsonClause::OnError, JsonClause::ErrorOnError)?;
        if is_empty_default && is_error_default {
            return Ok(result);
        }
        let is_lax = call(&json::IS_LAX, Vec::new(), Type::Boolean);
        let fallback = choice(vec![(is_lax, on_empty)], on_error)?;
        choice(vec![(either(is_null(text), is_null(path)), null()), (is_missing, fallback)], result)
    }

    /// The members are in the order of their names. Of several with the same name, the last one counts.
    fn json_object(&mut self, values: &[&Expr], clauses: &[&Expr]) -> Result<Expression, SqlError> {
        let keeps_nulls = JsonClause::AbsentOnNull.find(clauses).is_none();
        let mut members = BTreeMap::new();
        for [name, value] in values.as_chunks().0 {
            let name = constant_text(&self.bind(name)?).map(str::to_owned);
            let name = name.ok_or_else(|| SqlError::new("JSON_OBJECT needs constant names"))?;
            let values = [or_null(self.json_text(value)?, keeps_nulls)]
                .into_iter()
                .chain(members.remove(&name));
            members
                .insert(name, Expression { node: Node::Coalesce(values.collect()), kind: STRING });
        }
        let member = |(name, value): (String, Expression)| {
            concatenated(vec![text_literal(&format!("{}:", serde_json::Value::from(name))), value])
        };
        Ok(enclosed("{", members.into_iter().map(member).collect(), "}"))
    }

    /// A value as JSON, or NULL.
    fn json_text(&mut self, code: &Expr) -> Result<Expression, SqlError> {
        let value = self.bind(code)?;
        let is_json = matches!(without_parentheses(code), Expr::Function(function)
            if CONSTRUCTORS.contains(&function.name.to_string().to_uppercase().as_str()));
        let as_text = |value| converted(value, &STRING, Conversion::Flink);
        let text = match &value.kind {
            _ if is_json => return Ok(value),
            Type::Boolean => return self.scalar("LOWER", vec![as_text(value)]),
            Type::Decimal { .. } => {
                return Ok(Expression::call(&json::JSON_DECIMAL, vec![as_text(value)], STRING));
            }
            kind if kind.is_number() => return Ok(as_text(value)),
            Type::Binary(_) => Expression::call(&encoding::TO_BASE64, vec![value], STRING),
            Type::Timestamp => Expression::call(&time::ISO_TEXT, vec![value], STRING),
            Type::Instant(_) => {
                let text = Expression::call(&time::ISO_TEXT, vec![value], STRING);
                concatenated(vec![text, text_literal("Z")])
            }
            kind if kind.is_nested() => {
                return Err(SqlError::new(format!(
                    "JSON functions cannot have a value of type {kind}"
                ))
                .hint("Pass its parts to JSON_OBJECT or JSON_ARRAY"));
            }
            Type::Interval { .. } => return Err(SqlError::new("JSON cannot have an INTERVAL")),
            _ => as_text(value),
        };
        Ok(Expression::call(&json::JSON_QUOTE, vec![text], STRING))
    }

    /// `text IS JSON [VALUE | SCALAR | ARRAY | OBJECT]`
    pub(super) fn is_json(
        &mut self,
        code: &Expr,
        kind: Option<JsonPredicateType>,
    ) -> Result<Expression, SqlError> {
        let start = Expression::call(&json::JSON_START, vec![self.text(code)?], STRING);
        let is_one_of = |starts: &[&str]| {
            in_list(start.clone(), starts.iter().copied().map(text_literal).collect())
        };
        let holds = match kind {
            None | Some(JsonPredicateType::Value) => not(is_one_of(&[""])?),
            Some(JsonPredicateType::Scalar) => not(is_one_of(&["", "[", "{"])?),
            Some(JsonPredicateType::Array) => is_one_of(&["["])?,
            Some(JsonPredicateType::Object) => is_one_of(&["{"])?,
        };
        checked_size(Expression::call(&compare::IS_TRUE, vec![holds], Type::Boolean))
    }
}

fn or_null(json: Expression, keeps_nulls: bool) -> Expression {
    match keeps_nulls {
        true => Expression { node: Node::Coalesce(vec![json, text_literal("null")]), kind: STRING },
        false => json,
    }
}

fn concatenated(parts: Vec<Expression>) -> Expression {
    Expression { kind: STRING, ..balanced(parts, &joined) }
}

/// The parts that are not NULL, with commas between them.
fn enclosed(start: &str, parts: Vec<Expression>, end: &str) -> Expression {
    let list =
        Expression::call(&text::CONCAT_WS, [vec![text_literal(",")], parts].concat(), STRING);
    concatenated(vec![text_literal(start), list, text_literal(end)])
}
