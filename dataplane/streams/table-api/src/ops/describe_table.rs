//! DescribeTable.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, shapes};
use aws_service::{Body, Permission};
use resource_catalog::LeaseTable;
use serde_json::{Value, json};

use crate::description::describe;
use crate::service::{Call, TableService, TableTarget};

pub(super) const PERMISSION: Permission = Permission::new("get");

shapes! {
    NamedTableInput {
        TableName: String, Always, Anything;
    }
}

pub(crate) fn check(call: &Call<'_>) -> Result<(TableTarget, ()), ApiError> {
    Ok((call.service.target(call.checked::<NamedTableInput>()?.TableName.as_deref())?, ()))
}

pub(super) async fn run(
    service: &TableService,
    table: Arc<LeaseTable>,
    (): (),
) -> Result<Body<Value>, ApiError> {
    Ok(Body(json!({"Table": describe(service, &table).await})))
}
