//! DescribeContinuousBackups. Lease tables have none.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{Body, Permission};
use resource_catalog::LeaseTable;
use serde_json::{Value, json};

pub(super) use super::describe_table::check;
use crate::service::TableService;

pub(super) const PERMISSION: Permission = Permission::new("get");

pub(crate) async fn run(
    _: &TableService,
    _: Arc<LeaseTable>,
    (): (),
) -> Result<Body<Value>, ApiError> {
    let recovery = json!({"PointInTimeRecoveryStatus": "DISABLED"});
    let description =
        json!({"ContinuousBackupsStatus": "DISABLED", "PointInTimeRecoveryDescription": recovery});
    Ok(Body(json!({"ContinuousBackupsDescription": description})))
}
