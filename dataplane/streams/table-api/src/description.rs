//! The `TableDescription` of responses.

use std::collections::BTreeMap;
use std::time::Duration;

use aws_protocol::Timestamp;
use model::guid::{guid, guid_of};
use resource_catalog::LeaseTable;
use resources::lease_table::TableIndex;
use serde_json::{Value, json};
use table_store::TableError;

use crate::billing;
use crate::errors::TABLES;
use crate::keys::KeySchema;
use crate::service::TableService;

/// A table can be described and deleted while its storage is down. Its size then shows as 0.
const SIZE_WAIT_MAX: Duration = Duration::from_secs(1);

pub(crate) async fn describe(service: &TableService, table: &LeaseTable) -> Value {
    let (spec, arn) = (&table.spec, TABLES.arn(&service.options.identity, &table.name));
    let (shard, store) = (service.active_shard(table), &service.options.runtime.store);
    let size = async { Some(store.read(shard?, |items| (items.count(), items.bytes())).await) };
    let size = tokio::time::timeout(SIZE_WAIT_MAX, size).await.ok().flatten();
    let is_active = shard.is_some() && size != Some(Err(TableError::Restoring));
    let (count, bytes) = size.and_then(Result::ok).unwrap_or_default();
    let types: BTreeMap<_, _> =
        spec.key_attributes().map(|key| (&key.name, key.key_type.letter())).collect();
    let mut description = json!({
        "TableName": table.name,
        "TableArn": arn,
        "TableId": guid(guid_of(&table.uid.0.to_be_bytes())),
        "TableStatus": if is_active { "ACTIVE" } else { "CREATING" },
        "CreationDateTime": Timestamp(table.created),
        "KeySchema": key_schema(KeySchema::of_table(spec)),
        "ItemCount": count,
        "TableSizeBytes": bytes,
        "DeletionProtectionEnabled": spec.deletion_protection.unwrap_or(false),
    });
    description["AttributeDefinitions"] = types
        .iter()
        .map(|(name, letter)| json!({"AttributeName": name, "AttributeType": letter}))
        .collect();
    if !spec.indexes.is_empty() {
        description["GlobalSecondaryIndexes"] =
            spec.indexes.iter().map(|index| describe_index(table, &arn, index)).collect();
    }
    if let Some(encryption) = &spec.encryption {
        description["SSEDescription"] =
            json!({"Status": "ENABLED", "SSEType": "KMS", "KMSMasterKeyArn": encryption.key_id});
    }
    billing::describe(table, "", &mut description);
    description
}

fn describe_index(table: &LeaseTable, table_arn: &str, index: &TableIndex) -> Value {
    let projection = match index.attributes.as_deref() {
        None => json!({"ProjectionType": "ALL"}),
        Some([]) => json!({"ProjectionType": "KEYS_ONLY"}),
        Some(names) => json!({"ProjectionType": "INCLUDE", "NonKeyAttributes": names}),
    };
    let mut description = json!({
        "IndexName": index.name,
        "IndexArn": format!("{table_arn}/index/{}", index.name),
        "IndexStatus": "ACTIVE",
        "KeySchema": key_schema(KeySchema::of_index(index)),
        "Projection": projection,
    });
    billing::describe(table, &index.name, &mut description);
    description
}

fn key_schema(schema: KeySchema<'_>) -> Value {
    schema
        .attributes()
        .zip(["HASH", "RANGE"])
        .map(|(key, role)| json!({"AttributeName": key.name, "KeyType": role}))
        .collect()
}
