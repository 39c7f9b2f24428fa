//! Query.

use std::collections::BTreeSet;
use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::Permission;
use resource_catalog::LeaseTable;
use serde::Deserialize;
use table_items::legacy::AttributeConditions;
use table_items::{AttributeValue, Condition, Operand, Operator};

use crate::errors::{ensure, invalid};
use crate::keys::KeySchema;
use crate::page::{EncodedPage, KeyRange, PageRequest};
use crate::service::{Call, TableService, TableTarget};

pub(super) const PERMISSION: Permission = Permission::new("get").on("items");

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct QueryInput {
    key_condition_expression: Option<String>,
    key_conditions: Option<AttributeConditions>,
    query_filter: Option<AttributeConditions>,
    scan_index_forward: Option<bool>,
}

pub(super) fn check(
    call: &Call<'_>,
) -> Result<(TableTarget, (PageRequest, Condition, bool)), ApiError> {
    let input: QueryInput = call.decode()?;
    let (target, request, mut expressions) =
        PageRequest::check(call, ("QueryFilter", input.query_filter))?;
    let condition =
        expressions.key_condition(input.key_condition_expression, input.key_conditions)?;
    expressions.finish()?;
    Ok((target, (request, condition, input.scan_index_forward.unwrap_or(true))))
}

pub(super) async fn run(
    service: &TableService,
    table: Arc<LeaseTable>,
    (request, condition, is_forward): (PageRequest, Condition, bool),
) -> Result<EncodedPage, ApiError> {
    // Another gateway may have just added the index.
    let mut table = table;
    if request.view(&table.spec).is_err() && service.options.catalog.refresh().await.is_ok() {
        table = service.options.catalog.get(&table.name).unwrap_or(table);
    }
    let keys = request.view(&table.spec)?.keys;
    for path in request.filter.iter().flat_map(Condition::paths) {
        ensure(
            keys.find(path.attribute()).is_none(),
            format_args!("The filter cannot test the key {path}; use the key condition"),
        )?;
    }
    let value = partition_value(keys, &condition)?;
    let range = KeyRange::Partition { prefix: keys.prefix(&value)?, condition, is_forward };
    request.run(service, table, range).await
}

/// Checks a key condition, and returns the value of its partition key.
fn partition_value(
    keys: KeySchema<'_>,
    condition: &Condition,
) -> Result<Arc<AttributeValue>, ApiError> {
    let wrong = || {
        invalid(format!(
            "The key condition must be {} = :value, and at most one comparison of the sort key after AND",
            keys.partition.name
        ))
    };
    let (mut partition, mut tested) = (None, BTreeSet::new());
    for part in condition.conjuncts() {
        let (operator, name, values) = comparison(part).ok_or_else(wrong)?;
        let key = keys.find(name).filter(|_| tested.insert(name)).ok_or_else(wrong)?;
        values.iter().try_for_each(|value| keys.bytes(key, value).map(drop))?;
        if key == keys.partition && operator == Operator::Equal {
            partition = Some(Arc::clone(values[0]));
        }
    }
    partition.ok_or_else(wrong)
}

/// The parts of a test that selects a range of one attribute.
fn comparison(condition: &Condition) -> Option<(Operator, &str, Vec<&Arc<AttributeValue>>)> {
    use Operator::{BeginsWith, Between, Equal, Greater, GreaterOrEqual, Less, LessOrEqual};
    let Condition::Test(operator, operands) = condition else { return None };
    let (path, values) = match (operator, operands.as_slice()) {
        (
            Equal | Less | LessOrEqual | Greater | GreaterOrEqual,
            [Operand::Path(path), Operand::Value(value)]
            | [Operand::Value(value), Operand::Path(path)],
        )
        | (BeginsWith, [Operand::Path(path), Operand::Value(value)]) => (path, vec![value]),
        (Between, [Operand::Path(path), Operand::Value(low), Operand::Value(high)]) => {
            (path, vec![low, high])
        }
        _ => return None,
    };
    (!path.is_nested()).then(|| (*operator, path.attribute(), values))
}
