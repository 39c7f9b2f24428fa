//! CreateTable. The response waits briefly for the storage, because the KCL polls a new table only every ten seconds.

use std::collections::{BTreeMap, BTreeSet};

use aws_protocol::shapes::{Anything, Counted, Nested, shapes};
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Body, Permission, ResourceTarget};
use model::{StreamName, StreamUid};
use resource_catalog::LeaseTable;
use resources::LeaseTableSpec;
use serde_json::{Value, json};

use crate::billing::PROVISIONED;
use crate::definition::{
    GlobalSecondaryIndex, KeySchemaElement, TableSettings, TableTag, add_tags,
};
use crate::description::describe;
use crate::errors::{TABLES, ensure, unsupported};
use crate::service::{Call, TableOptions, TableService};

pub(super) const PERMISSION: Permission = Permission::new("create");

/// The default quota of AWS.
const TABLES_MAX: usize = 2_500;

shapes! {
    CreateTableInput {
        KeySchema: Vec<KeySchemaElement>, Always, Counted(1..=2, Nested);
        GlobalSecondaryIndexes: Vec<GlobalSecondaryIndex>, Never, Counted(0..=20, Nested);
        Tags: Vec<TableTag>, Never, Counted(0..=50, Nested);
        LocalSecondaryIndexes: Vec<Value>, Never, Anything;
        ResourcePolicy: String, Never, Anything;
        GlobalTableSourceArn: String, Never, Anything;
    }
}

pub(super) fn check(call: &Call<'_>) -> Result<(ResourceTarget<StreamName>, LeaseTable), ApiError> {
    let (input, mut settings): (CreateTableInput, TableSettings) =
        (call.checked()?, call.checked()?);
    unsupported(&[
        ("LocalSecondaryIndexes", input.LocalSecondaryIndexes.is_some_and(|list| !list.is_empty())),
        ("ResourcePolicy", input.ResourcePolicy.is_some()),
        ("GlobalTableSourceArn", input.GlobalTableSourceArn.is_some()),
    ])?;
    let (partition_key, sort_key) = settings.keys(input.KeySchema.as_deref())?;
    let mut table = LeaseTable {
        name: call.service.table_name(settings.TableName.as_deref())?,
        uid: StreamUid((call.service.options.runtime.random)()),
        version: 0,
        created: call.service.options.clock.now(),
        spec: LeaseTableSpec { partition_key, sort_key, ..LeaseTableSpec::default() },
        aws_only: BTreeMap::new(),
    };
    settings.BillingMode.get_or_insert_with(|| PROVISIONED.to_owned());
    settings.apply(&mut table)?;
    input
        .GlobalSecondaryIndexes
        .iter()
        .flatten()
        .try_for_each(|index| settings.add_index(&mut table, index))?;
    add_tags(&mut table, input.Tags.as_deref());
    let keys: BTreeSet<_> = table.spec.key_attributes().map(|key| &key.name).collect();
    ensure(
        settings.AttributeDefinitions.iter().flatten().count() == keys.len(),
        "AttributeDefinitions must list only keys, and each once",
    )?;
    Ok((TABLES.creating(table.name.clone()), table))
}

pub(super) async fn run(
    service: &TableService,
    _: StreamName,
    table: LeaseTable,
) -> Result<Body<Value>, ApiError> {
    let TableOptions { catalog, identity, .. } = &service.options;
    service.validate(&table)?;
    if catalog.list(None, TABLES_MAX).len() == TABLES_MAX {
        return Err(ApiError::new(
            ErrorCode::LimitExceededException,
            format!("An account has at most {TABLES_MAX} tables."),
        ));
    }
    let table =
        catalog.create(table).await.map_err(|error| TABLES.kind.not_changed(&error, identity))?;
    // If the storage takes longer, the status says so.
    let _ = service.open(&table).await;
    Ok(Body(json!({"TableDescription": describe(service, &table).await})))
}
