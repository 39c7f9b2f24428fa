//! GetItem. Every read is consistent.

use std::collections::BTreeMap;
use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{Body, Permission};
use resource_catalog::LeaseTable;
use serde::Deserialize;
use table_items::{Item, Projection, SuppliedItem};

use crate::expressions::{AttributeNames, RequestExpressions, required_item};
use crate::keys::KeySchema;
use crate::service::{Call, TableService, TableTarget};
use crate::stored_item::decode;

pub(super) const PERMISSION: Permission = Permission::new("get").on("items");

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct GetItemInput {
    table_name: Option<String>,
    key: Option<SuppliedItem>,
    projection_expression: Option<String>,
    attributes_to_get: Option<Vec<String>>,
    expression_attribute_names: Option<AttributeNames>,
}

pub(super) fn check(
    call: &Call<'_>,
) -> Result<(TableTarget, (Item, Option<Projection>)), ApiError> {
    let input: GetItemInput = call.decode()?;
    let mut expressions = RequestExpressions::new(input.expression_attribute_names, None)?;
    let projection =
        expressions.projection(input.projection_expression, input.attributes_to_get)?;
    expressions.finish()?;
    Ok((
        call.service.target(input.table_name.as_deref())?,
        (required_item("Key", input.key)?, projection),
    ))
}

pub(super) async fn run(
    service: &TableService,
    table: Arc<LeaseTable>,
    (key, projection): (Item, Option<Projection>),
) -> Result<Body<BTreeMap<&'static str, Item>>, ApiError> {
    let key = KeySchema::of_table(&table.spec).encode_exact(&key)?;
    let stored = service.read(&table, move |items| items.get(&key).map(<[u8]>::to_vec)).await?;
    let item = stored
        .as_deref()
        .map(decode)
        .map(|item| projection.map(|projection| projection.apply(&item)).unwrap_or(item));
    Ok(Body(item.map(|item| ("Item", item)).into_iter().collect()))
}
