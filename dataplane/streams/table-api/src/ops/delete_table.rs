//! DeleteTable. The table is gone at once, and its storage is removed afterwards.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{Body, Permission};
use catalog::ChangeError;
use resource_catalog::LeaseTable;
use serde_json::{Value, json};

pub(super) use super::describe_table::check;
use crate::description::describe;
use crate::errors::{TABLES, ensure};
use crate::service::{TableOptions, TableService};

pub(super) const PERMISSION: Permission = Permission::new("delete");

/// On Kubernetes, each new status of a table is a conflict.
const ATTEMPTS_MAX: usize = 5;

pub(super) async fn run(
    service: &TableService,
    mut table: Arc<LeaseTable>,
    (): (),
) -> Result<Body<Value>, ApiError> {
    let TableOptions { catalog, identity, .. } = &service.options;
    let mut description = describe(service, &table).await;
    description["TableStatus"] = "DELETING".into();
    for attempt in 1.. {
        let is_protected = table.spec.deletion_protection == Some(true);
        ensure(
            !is_protected,
            format!(
                "Table {} is protected against deletion; first set DeletionProtectionEnabled to false",
                table.name
            ),
        )?;
        match catalog.remove(table.name.clone(), table.version).await {
            Ok(()) => break,
            Err(ChangeError::Conflict(_)) if attempt < ATTEMPTS_MAX => {
                drop(catalog.refresh().await)
            }
            Err(error) => return Err(TABLES.kind.not_changed(&error, identity)),
        }
        table =
            catalog.get(&table.name).ok_or_else(|| TABLES.kind.not_found(&table.name, identity))?;
    }
    Ok(Body(json!({"TableDescription": description})))
}
