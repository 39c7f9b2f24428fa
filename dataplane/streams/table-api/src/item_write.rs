//! PutItem, UpdateItem and DeleteItem: a condition, a change of one item, and the values to return.

use std::sync::Arc;

use aws_protocol::{ApiError, ErrorCode};
use aws_service::Body;
use resource_catalog::LeaseTable;
use resources::LeaseTableSpec;
use serde::{Deserialize, Serialize};
use table_items::legacy::{AttributeConditions, AttributeUpdates};
use table_items::{Condition, Item, SuppliedItem, Update};
use table_store::ItemEdit;

use crate::errors::{ensure, invalid, storage_error};
use crate::expressions::{AttributeNames, RequestExpressions};
use crate::keys::{KeySchema, check_index_keys};
use crate::service::{Call, TableService, TableTarget};
use crate::stored_item::{decode, encode};

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct WriteInput {
    pub(crate) key: Option<SuppliedItem>,
    pub(crate) item: Option<SuppliedItem>,
    pub(crate) update_expression: Option<String>,
    pub(crate) attribute_updates: Option<AttributeUpdates>,
    table_name: Option<String>,
    condition_expression: Option<String>,
    expected: Option<AttributeConditions>,
    conditional_operator: Option<String>,
    expression_attribute_names: Option<AttributeNames>,
    expression_attribute_values: Option<SuppliedItem>,
    return_values: Option<String>,
    return_values_on_condition_check_failure: Option<String>,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct WriteOutput {
    #[serde(skip_serializing_if = "Item::is_empty")]
    attributes: Item,
}

pub(crate) enum ItemChange {
    Put(Item),
    Update { key: Item, update: Update },
    Delete { key: Item },
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum ReturnValues {
    None,
    AllOld,
    AllNew,
    UpdatedOld,
    UpdatedNew,
}

pub(crate) struct ItemWrite {
    change: ItemChange,
    condition: Option<Condition>,
    on_success: ReturnValues,
    on_failure: ReturnValues,
}

pub(crate) fn check(
    call: &Call<'_>,
    parse_change: impl FnOnce(&mut WriteInput, &mut RequestExpressions) -> Result<ItemChange, ApiError>,
) -> Result<(TableTarget, ItemWrite), ApiError> {
    let mut input: WriteInput = call.decode()?;
    let mut expressions = RequestExpressions::new(
        input.expression_attribute_names.take(),
        input.expression_attribute_values.take(),
    )?;
    let change = parse_change(&mut input, &mut expressions)?;
    let condition = expressions.condition(
        ("ConditionExpression", input.condition_expression),
        ("Expected", input.expected),
        input.conditional_operator.as_deref(),
    )?;
    expressions.finish()?;
    let on_success = ReturnValues::parse(
        "ReturnValues",
        input.return_values,
        matches!(change, ItemChange::Update { .. }),
    )?;
    let on_failure = ReturnValues::parse(
        "ReturnValuesOnConditionCheckFailure",
        input.return_values_on_condition_check_failure,
        false,
    )?;
    Ok((
        call.service.target(input.table_name.as_deref())?,
        ItemWrite { change, condition, on_success, on_failure },
    ))
}

pub(crate) async fn run(
    service: &TableService,
    table: Arc<LeaseTable>,
    write: ItemWrite,
) -> Result<Body<WriteOutput>, ApiError> {
    let key = write.change.stored_key(&table.spec)?;
    let (shard, definition) = (service.open(&table).await?, Arc::clone(&table));
    let written = service.options.runtime.store.write(shard, key, move |stored| {
        match write.decide(&definition.spec, stored.map(decode).unwrap_or_default()) {
            Ok((edit, attributes)) => (edit, Ok(Body(WriteOutput { attributes }))),
            Err(error) => (ItemEdit::Keep, Err(error)),
        }
    });
    written.await.map_err(|error| storage_error(&table, &error))?
}

impl ReturnValues {
    fn parse(
        member: &str,
        name: Option<String>,
        is_update: bool,
    ) -> Result<ReturnValues, ApiError> {
        match name.as_deref().unwrap_or("NONE") {
            "NONE" => Ok(ReturnValues::None),
            "ALL_OLD" => Ok(ReturnValues::AllOld),
            _ if !is_update => Err(invalid(format!("{member} must be NONE or ALL_OLD"))),
            "ALL_NEW" => Ok(ReturnValues::AllNew),
            "UPDATED_OLD" => Ok(ReturnValues::UpdatedOld),
            "UPDATED_NEW" => Ok(ReturnValues::UpdatedNew),
            _ => Err(invalid(format!(
                "{member} must be NONE, ALL_OLD, ALL_NEW, UPDATED_OLD or UPDATED_NEW"
            ))),
        }
    }
}

impl ItemChange {
    /// Also checks the change against the keys of the table.
    fn stored_key(&self, table: &LeaseTableSpec) -> Result<Vec<u8>, ApiError> {
        let schema = KeySchema::of_table(table);
        match self {
            ItemChange::Put(item) => {
                check_index_keys(table, &Item::new(), item).and_then(|()| schema.encode(item))
            }
            ItemChange::Update { key, update } => {
                for name in schema.attributes().map(|key| &key.name) {
                    ensure(
                        !update.changes(name),
                        format_args!("An update cannot change the key {name}"),
                    )?;
                }
                schema.encode_exact(key)
            }
            ItemChange::Delete { key } => schema.encode_exact(key),
        }
    }
}

impl ItemWrite {
    /// Returns the edit and the attributes of the response. `old` is empty for a missing item.
    fn decide(&self, table: &LeaseTableSpec, old: Item) -> Result<(ItemEdit, Item), ApiError> {
        if self.condition.as_ref().is_some_and(|condition| !condition.holds(&old)) {
            let item = (self.on_failure == ReturnValues::AllOld && !old.is_empty())
                .then(|| encode(&old).into());
            return Err(ApiError {
                item,
                ..ApiError::new(
                    ErrorCode::ConditionalCheckFailedException,
                    "The conditional request failed",
                )
            });
        }
        let (edit, returned) = match &self.change {
            ItemChange::Put(item) => (ItemEdit::Put(encode(item)), old),
            ItemChange::Delete { .. } => (ItemEdit::Delete, old),
            ItemChange::Update { update, .. } if old.is_empty() && !update.creates_item => {
                (ItemEdit::Keep, old)
            }
            ItemChange::Update { key, update } => {
                let new = update.apply(if old.is_empty() { key } else { &old }).map_err(invalid)?;
                check_index_keys(table, &old, &new)?;
                let edit = ItemEdit::Put(encode(&new));
                match self.on_success {
                    ReturnValues::None | ReturnValues::AllOld => (edit, old),
                    ReturnValues::AllNew => (edit, new),
                    ReturnValues::UpdatedOld => (edit, update.projection().apply(&old)),
                    ReturnValues::UpdatedNew => (edit, update.projection().apply(&new)),
                }
            }
        };
        Ok((edit, if self.on_success == ReturnValues::None { Item::new() } else { returned }))
    }
}
