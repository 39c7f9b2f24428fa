//! The members that DynamoDB had before expressions. All versions of the KCL write leases with them.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::Deserialize;

use crate::condition::{Condition, Operand, Operator};
use crate::error::ItemError;
use crate::path::AttributePath;
use crate::projection::Projection;
use crate::supplied::SuppliedValue;
use crate::update::{Term, Update, UpdateAction};

/// A scan applies a member to each item. The limit is above what fits into an expression.
const ATTRIBUTES_MAX: usize = 1_000;

/// `Expected`, `KeyConditions`, `QueryFilter` or `ScanFilter`.
pub type AttributeConditions = BTreeMap<String, AttributeCondition>;
pub type AttributeUpdates = BTreeMap<String, AttributeUpdate>;

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct AttributeCondition {
    value: Option<SuppliedValue>,
    exists: Option<bool>,
    comparison_operator: Option<String>,
    attribute_value_list: Option<Vec<SuppliedValue>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub struct AttributeUpdate {
    value: Option<SuppliedValue>,
    action: Option<String>,
}

/// Joins conditions with the `ConditionalOperator` of their request.
///
/// # Errors
/// The first invalid condition.
pub fn condition(
    conditions: AttributeConditions,
    operator: Option<&str>,
) -> Result<Condition, ItemError> {
    let parts = each(conditions.into_iter(), AttributeCondition::parse)?;
    match operator {
        Some(_) if parts.len() < 2 => {
            Err(ItemError::new("ConditionalOperator needs two or more conditions"))
        }
        None | Some("AND") => Ok(Condition::All(parts)),
        Some("OR") => Ok(Condition::Any(parts)),
        Some(_) => Err(ItemError::new("ConditionalOperator must be AND or OR")),
    }
}

/// # Errors
/// The first invalid action.
pub fn update(updates: AttributeUpdates) -> Result<Update, ItemError> {
    let actions = each(updates.into_iter(), |update, path| Ok((path, update.parse()?)))?;
    let writes = actions
        .iter()
        .any(|(_, action)| matches!(action, UpdateAction::Set(_) | UpdateAction::Add(_)));
    let creates_item = writes || actions.is_empty();
    Update::new(actions, creates_item)
}

/// Parses `AttributesToGet`.
///
/// # Errors
/// The list is empty or has duplicates.
pub fn projection(names: Vec<String>) -> Result<Projection, ItemError> {
    ItemError::unless(!names.is_empty(), "The list must not be empty")?;
    Projection::new(each(names.into_iter().map(|name| (name, ())), |(), path| Ok(path))?)
}

fn each<T, U>(
    attributes: impl ExactSizeIterator<Item = (String, T)>,
    parse: impl Fn(T, AttributePath) -> Result<U, ItemError>,
) -> Result<Vec<U>, ItemError> {
    ItemError::unless(
        attributes.len() <= ATTRIBUTES_MAX,
        format_args!("At most {ATTRIBUTES_MAX} attributes can be named"),
    )?;
    let parsed = attributes.map(|(name, entry)| {
        ItemError::unless(!name.is_empty(), "The name of an attribute cannot be empty")?;
        parse(entry, AttributePath::of_attribute(&name))
            .map_err(|error| ItemError(format!("{name:.100}: {error}")))
    });
    parsed.collect()
}

impl AttributeCondition {
    fn parse(self, path: AttributePath) -> Result<Condition, ItemError> {
        let has_list = self.attribute_value_list.is_some();
        let name = match (self.comparison_operator.as_deref(), self.exists, self.value.is_some()) {
            (_, _, true) if has_list => Err("Set either Value or AttributeValueList"),
            (Some(_), Some(_), _) => Err("Set either Exists or ComparisonOperator"),
            (Some(name), None, _) => Ok(name),
            (None, _, _) if has_list => Err("AttributeValueList needs a ComparisonOperator"),
            (None, Some(false), false) => Ok("NULL"),
            (None, None | Some(true), true) => Ok("EQ"),
            (None, _, _) => Err("Set a Value, or set Exists to false without one"),
        };
        let name = name.map_err(ItemError::new)?;
        let operator = match name {
            "EQ" => Operator::Equal,
            "NE" => Operator::NotEqual,
            "LT" => Operator::Less,
            "LE" => Operator::LessOrEqual,
            "GT" => Operator::Greater,
            "GE" => Operator::GreaterOrEqual,
            "BETWEEN" => Operator::Between,
            "IN" => Operator::In,
            "NOT_NULL" => Operator::Exists,
            "NULL" => Operator::NotExists,
            "BEGINS_WITH" => Operator::BeginsWith,
            "CONTAINS" | "NOT_CONTAINS" => Operator::Contains,
            _ => return Err(ItemError(format!("{name:.30} is not a ComparisonOperator"))),
        };
        let values = self.value.into_iter().chain(self.attribute_value_list.into_iter().flatten());
        let values: Vec<_> = values.map(|value| value.0).collect::<Result<_, _>>()?;
        for value in &values {
            match operator {
                Operator::In => value
                    .expect_type(name, &["S", "N", "B"])
                    .and(value.expect_type(name, &[values[0].type_name()]))?,
                Operator::Contains => value.expect_type(name, &["S", "N", "B", "BOOL", "NULL"])?,
                _ => {}
            }
        }
        let (subject, values) =
            (Operand::Path(path), values.into_iter().map(|value| Operand::Value(Arc::new(value))));
        let test =
            Condition::test(name, operator, [subject.clone()].into_iter().chain(values).collect())?;
        Ok(match name {
            "NOT_CONTAINS" => Condition::All(vec![
                Condition::Test(Operator::Exists, vec![subject]),
                Condition::Not(Box::new(test)),
            ]),
            _ => test,
        })
    }
}

impl AttributeUpdate {
    fn parse(self) -> Result<UpdateAction, ItemError> {
        let value = self.value.map(|value| value.0.map(Arc::new)).transpose()?;
        match (self.action.as_deref().unwrap_or("PUT"), value) {
            ("PUT", Some(value)) => Ok(UpdateAction::Set(Term::Value(value))),
            ("ADD", Some(value)) => value
                .expect_type("ADD", &["N", "SS", "NS", "BS", "L"])
                .map(|()| UpdateAction::Add(value)),
            ("DELETE", Some(value)) => value
                .expect_type("DELETE", &["SS", "NS", "BS"])
                .map(|()| UpdateAction::Delete(value)),
            ("DELETE", None) => Ok(UpdateAction::Remove),
            _ => Err(ItemError::new("The Action must be DELETE, or PUT or ADD with a Value")),
        }
    }
}
