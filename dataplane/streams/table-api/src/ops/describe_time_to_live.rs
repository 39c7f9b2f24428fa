//! DescribeTimeToLive.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{Body, Permission};
use resource_catalog::LeaseTable;
use serde_json::{Value, json};

pub(super) use super::describe_table::check;
use crate::service::TableService;

pub(super) const PERMISSION: Permission = Permission::new("get");

pub(super) async fn run(
    _: &TableService,
    table: Arc<LeaseTable>,
    (): (),
) -> Result<Body<Value>, ApiError> {
    let description = match &table.spec.time_to_live_attribute {
        Some(name) => json!({"TimeToLiveStatus": "ENABLED", "AttributeName": name}),
        None => json!({"TimeToLiveStatus": "DISABLED"}),
    };
    Ok(Body(json!({"TimeToLiveDescription": description})))
}
