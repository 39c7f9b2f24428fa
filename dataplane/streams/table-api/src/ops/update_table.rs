//! UpdateTable. A new index is ACTIVE at once, because indexes are not stored.

use std::sync::Arc;

use aws_protocol::shapes::{Anything, Counted, Nested, shapes};
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Body, Permission};
use resource_catalog::LeaseTable;
use serde_json::{Value, json};

use crate::billing::forget_index;
use crate::definition::{GlobalSecondaryIndex, TableSettings};
use crate::description::describe;
use crate::errors::{invalid, unsupported};
use crate::service::{Call, TableService, TableTarget};

pub(super) const PERMISSION: Permission = Permission::new("update");

shapes! {
    UpdateTableInput {
        GlobalSecondaryIndexUpdates: Vec<IndexUpdate>, Never, Counted(0..=20, Nested);
        ReplicaUpdates: Value, Never, Anything;
        GlobalTableWitnessUpdates: Value, Never, Anything;
        MultiRegionConsistency: String, Never, Anything;
    }
    IndexUpdate {
        Create: GlobalSecondaryIndex, Never, Nested;
        Update: GlobalSecondaryIndex, Never, Nested;
        Delete: GlobalSecondaryIndex, Never, Nested;
    }
}

pub(super) fn check(
    call: &Call<'_>,
) -> Result<(TableTarget, (TableSettings, Vec<IndexUpdate>)), ApiError> {
    let (input, settings): (UpdateTableInput, TableSettings) = (call.checked()?, call.checked()?);
    unsupported(&[
        ("ReplicaUpdates", input.ReplicaUpdates.is_some()),
        ("GlobalTableWitnessUpdates", input.GlobalTableWitnessUpdates.is_some()),
        ("MultiRegionConsistency", input.MultiRegionConsistency.is_some()),
    ])?;
    Ok((
        call.service.target(settings.TableName.as_deref())?,
        (settings, input.GlobalSecondaryIndexUpdates.unwrap_or_default()),
    ))
}

pub(super) async fn run(
    service: &TableService,
    table: Arc<LeaseTable>,
    (settings, updates): (TableSettings, Vec<IndexUpdate>),
) -> Result<Body<Value>, ApiError> {
    let changed = service.change(&table, |table| {
        settings.apply(table)?;
        updates.iter().try_for_each(|update| {
            match (&update.Create, &update.Update, &update.Delete) {
                (Some(index), None, None) => settings.add_index(table, index),
                (None, Some(index), None) => {
                    position(table, index).and_then(|_| index.keep_throughputs(table))
                }
                (None, None, Some(index)) => position(table, index).map(|at| {
                    table.spec.indexes.remove(at);
                    forget_index(table, index.name());
                }),
                _ => Err(invalid(
                    "Each of the GlobalSecondaryIndexUpdates has one of Create, Update and Delete",
                )),
            }
        })
    });
    let table = changed.await?;
    Ok(Body(json!({"TableDescription": describe(service, &table).await})))
}

fn position(table: &LeaseTable, index: &GlobalSecondaryIndex) -> Result<usize, ApiError> {
    let missing = || {
        ApiError::new(
            ErrorCode::ResourceNotFoundException,
            format!("Table {} has no index {}", table.name, index.name()),
        )
    };
    table.spec.indexes.iter().position(|existing| existing.name == index.name()).ok_or_else(missing)
}
