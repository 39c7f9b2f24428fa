//! Parses the expressions of one request. Each has a legacy member with the same purpose.

use std::collections::BTreeMap;

use aws_protocol::ApiError;
use table_items::legacy::{self, AttributeConditions, AttributeUpdates};
use table_items::{
    Condition, Item, ItemError, Placeholders, Projection, SuppliedItem, Update, parse_condition,
    parse_projection, parse_update,
};

use crate::errors::{ensure, invalid, required};

pub(crate) type AttributeNames = BTreeMap<String, String>;
/// The name and the value of a member.
type Member<T> = (&'static str, Option<T>);

pub(crate) struct RequestExpressions {
    placeholders: Placeholders,
    expression_member: Option<&'static str>,
    legacy_member: Option<&'static str>,
}

impl RequestExpressions {
    pub(crate) fn new(
        names: Option<AttributeNames>,
        values: Option<SuppliedItem>,
    ) -> Result<RequestExpressions, ApiError> {
        Ok(RequestExpressions {
            placeholders: Placeholders::new(names, values).map_err(invalid)?,
            expression_member: None,
            legacy_member: None,
        })
    }

    pub(crate) fn condition(
        &mut self,
        expression: Member<String>,
        (member, conditions): Member<AttributeConditions>,
        operator: Option<&str>,
    ) -> Result<Option<Condition>, ApiError> {
        ensure(
            operator.is_none() || conditions.is_some(),
            format_args!("ConditionalOperator needs {member}"),
        )?;
        self.parse(
            expression,
            parse_condition,
            (member, conditions.map(|it| legacy::condition(it, operator))),
        )
    }

    /// `KeyConditions` is the only legacy member that can stand beside other expressions.
    pub(crate) fn key_condition(
        &mut self,
        expression: Option<String>,
        conditions: Option<AttributeConditions>,
    ) -> Result<Condition, ApiError> {
        ensure(
            expression.is_none() || conditions.is_none(),
            "Set either KeyConditionExpression or KeyConditions",
        )?;
        let legacy_member = self.legacy_member;
        let condition = self.condition(
            ("KeyConditionExpression", expression),
            ("KeyConditions", conditions),
            None,
        )?;
        self.legacy_member = legacy_member;
        required("KeyConditionExpression", condition)
    }

    pub(crate) fn update(
        &mut self,
        expression: Option<String>,
        updates: Option<AttributeUpdates>,
    ) -> Result<Option<Update>, ApiError> {
        self.parse(
            ("UpdateExpression", expression),
            parse_update,
            ("AttributeUpdates", updates.map(legacy::update)),
        )
    }

    pub(crate) fn projection(
        &mut self,
        expression: Option<String>,
        names: Option<Vec<String>>,
    ) -> Result<Option<Projection>, ApiError> {
        self.parse(
            ("ProjectionExpression", expression),
            parse_projection,
            ("AttributesToGet", names.map(legacy::projection)),
        )
    }

    pub(crate) fn finish(self) -> Result<(), ApiError> {
        match self.expression_member.zip(self.legacy_member) {
            Some((expression, legacy)) => {
                Err(invalid(format!("{expression} cannot be used together with {legacy}")))
            }
            None => self.placeholders.finish().map_err(invalid),
        }
    }

    fn parse<T>(
        &mut self,
        (member, text): Member<String>,
        parse: fn(&str, &mut Placeholders) -> Result<T, ItemError>,
        (legacy_member, legacy): Member<Result<T, ItemError>>,
    ) -> Result<Option<T>, ApiError> {
        self.expression_member = self.expression_member.or(text.is_some().then_some(member));
        self.legacy_member = self.legacy_member.or(legacy.is_some().then_some(legacy_member));
        let (member, parsed) = text.map_or((legacy_member, legacy), |text| {
            (member, Some(parse(&text, &mut self.placeholders)))
        });
        parsed.transpose().map_err(|error| invalid(format!("Invalid {member}: {error}")))
    }
}

pub(crate) fn required_item(member: &str, item: Option<SuppliedItem>) -> Result<Item, ApiError> {
    required(member, item)?.0.map_err(|error| invalid(format!("Invalid {member}: {error}")))
}
