//! The members that CreateTable and UpdateTable share, and their effect on a table.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, Counted, Each, Nested, OneOf, TextRule, shapes};
use resource_catalog::LeaseTable;
use resources::Encryption;
use resources::lease_table::{KeyAttribute, KeyType, TableIndex};

use crate::billing::{
    self, BILLING_MODES, OnDemandThroughput, ProvisionedThroughput, WarmThroughput,
};
use crate::errors::{invalid, required, unsupported};

shapes! {
    TableSettings {
        TableName: String, Always, Anything;
        AttributeDefinitions: Vec<AttributeDefinition>, Never, Each(Nested);
        BillingMode: String, Never, OneOf(BILLING_MODES);
        ProvisionedThroughput: ProvisionedThroughput, Never, Nested;
        OnDemandThroughput: OnDemandThroughput, Never, Nested;
        WarmThroughput: WarmThroughput, Never, Nested;
        TableClass: String, Never, OneOf(&["STANDARD", "STANDARD_INFREQUENT_ACCESS"]);
        DeletionProtectionEnabled: bool, Never, Anything;
        SSESpecification: SseSpecification, Never, Nested;
        StreamSpecification: StreamSpecification, Never, Nested;
    }
    AttributeDefinition {
        AttributeName: String, Always, TextRule::any(1, 255);
        AttributeType: String, Always, OneOf(&["S", "N", "B"]);
    }
    KeySchemaElement {
        AttributeName: String, Always, TextRule::any(1, 255);
        KeyType: String, Always, OneOf(&["HASH", "RANGE"]);
    }
    GlobalSecondaryIndex {
        IndexName: String, Always, TextRule::any(3, 255);
        KeySchema: Vec<KeySchemaElement>, Never, Counted(1..=2, Nested);
        Projection: IndexProjection, Never, Nested;
        ProvisionedThroughput: ProvisionedThroughput, Never, Nested;
        OnDemandThroughput: OnDemandThroughput, Never, Nested;
        WarmThroughput: WarmThroughput, Never, Nested;
    }
    IndexProjection {
        ProjectionType: String, Always, OneOf(&["ALL", "KEYS_ONLY", "INCLUDE"]);
        NonKeyAttributes: Vec<String>, Never, Counted(1..=20, TextRule::any(1, 255));
    }
    SseSpecification {
        Enabled: bool, Never, Anything;
        KMSMasterKeyId: String, Never, TextRule::any(1, 2048);
    }
    StreamSpecification {
        StreamEnabled: bool, Always, Anything;
    }
    TableTag {
        Key: String, Always, TextRule::any(1, 128);
        Value: String, Always, TextRule::any(0, 256);
    }
}

impl TableSettings {
    /// Applies the members that are set.
    pub(crate) fn apply(&self, table: &mut LeaseTable) -> Result<(), ApiError> {
        unsupported(&[(
            "StreamSpecification",
            self.StreamSpecification.as_ref().is_some_and(|it| it.StreamEnabled == Some(true)),
        )])?;
        table.spec.deletion_protection =
            self.DeletionProtectionEnabled.or(table.spec.deletion_protection);
        if let Some(sse) = &self.SSESpecification {
            let key = sse
                .KMSMasterKeyId
                .as_deref()
                .filter(|key| *key != "alias/aws/dynamodb")
                .unwrap_or("alias/aws/kinesis");
            table.spec.encryption =
                (sse.Enabled == Some(true)).then(|| Encryption { key_id: key.to_owned() });
        }
        billing::keep(table, "", "BillingMode", &self.BillingMode);
        billing::keep(table, "", "TableClass", &self.TableClass);
        billing::keep_throughputs(
            table,
            "",
            (&self.ProvisionedThroughput, &self.OnDemandThroughput, &self.WarmThroughput),
        )
    }

    /// The partition key and the sort key of a `KeySchema`.
    pub(crate) fn keys(
        &self,
        schema: Option<&[KeySchemaElement]>,
    ) -> Result<(KeyAttribute, Option<KeyAttribute>), ApiError> {
        let mut keys =
            schema.into_iter().flatten().zip(["HASH", "RANGE"]).map(|(element, role)| {
                if element.KeyType.as_deref() != Some(role) {
                    return Err(invalid(
                        "A KeySchema has a HASH key, and then at most one RANGE key",
                    ));
                }
                let name = element.AttributeName.clone().unwrap_or_default();
                let definition = self
                    .AttributeDefinitions
                    .iter()
                    .flatten()
                    .find(|it| it.AttributeName == element.AttributeName);
                let letter = definition.and_then(|definition| definition.AttributeType.as_deref());
                match [KeyType::String, KeyType::Number, KeyType::Binary]
                    .into_iter()
                    .find(|it| Some(it.letter()) == letter)
                {
                    Some(key_type) => Ok(KeyAttribute { name, key_type }),
                    None => {
                        Err(invalid(format!("The key {name} is missing in AttributeDefinitions")))
                    }
                }
            });
        Ok((required("KeySchema", keys.next())??, keys.next().transpose()?))
    }

    pub(crate) fn add_index(
        &self,
        table: &mut LeaseTable,
        index: &GlobalSecondaryIndex,
    ) -> Result<(), ApiError> {
        let (partition_key, sort_key) = self.keys(index.KeySchema.as_deref())?;
        let projection = required("Projection", index.Projection.clone())?;
        let attributes = match (projection.ProjectionType.as_deref(), projection.NonKeyAttributes) {
            (Some("ALL"), None) => None,
            (Some("KEYS_ONLY"), None) => Some(Vec::new()),
            (Some("INCLUDE"), Some(names)) => Some(names),
            _ => {
                return Err(invalid(
                    "NonKeyAttributes must be set for the ProjectionType INCLUDE, and for no other",
                ));
            }
        };
        let new = TableIndex { name: index.name().to_owned(), partition_key, sort_key, attributes };
        // Workers of the KCL that start together all add their index.
        if !table.spec.indexes.contains(&new) {
            table.spec.indexes.push(new);
        }
        index.keep_throughputs(table)
    }
}

impl GlobalSecondaryIndex {
    pub(crate) fn name(&self) -> &str {
        self.IndexName.as_deref().unwrap_or_default()
    }

    pub(crate) fn keep_throughputs(&self, table: &mut LeaseTable) -> Result<(), ApiError> {
        billing::keep_throughputs(
            table,
            self.name(),
            (&self.ProvisionedThroughput, &self.OnDemandThroughput, &self.WarmThroughput),
        )
    }
}

pub(crate) fn add_tags(table: &mut LeaseTable, tags: Option<&[TableTag]>) {
    table.spec.tags.extend(
        tags.into_iter().flatten().filter_map(|tag| tag.Key.clone().zip(tag.Value.clone())),
    );
}
