//! ListTables.

use aws_protocol::ApiError;
use aws_protocol::shapes::{TextRule, Within, shapes};
use aws_service::{Body, Permission, ResourceTarget};
use serde_json::{Value, json};

use crate::errors::TABLES;
use crate::service::{Call, TableService};

pub(super) const PERMISSION: Permission = Permission::new("list");

shapes! {
    ListTablesInput {
        ExclusiveStartTableName: String, Never, TextRule::any(3, 255);
        Limit: i64, Never, Within(1..=100);
    }
}

pub(super) fn check(call: &Call<'_>) -> Result<(ResourceTarget<()>, ListTablesInput), ApiError> {
    Ok((TABLES.all(), call.checked()?))
}

pub(super) async fn run(
    service: &TableService,
    (): (),
    input: ListTablesInput,
) -> Result<Body<Value>, ApiError> {
    let limit = input.Limit.unwrap_or(100) as usize;
    let tables = service.options.catalog.list(input.ExclusiveStartTableName.as_deref(), limit + 1);
    let names: Vec<_> = tables.iter().take(limit).map(|table| &table.name).collect();
    let mut output = json!({"TableNames": names});
    if limit < tables.len() {
        output["LastEvaluatedTableName"] = json!(names.last());
    }
    Ok(Body(output))
}
