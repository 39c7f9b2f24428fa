//! `ReferenceDataSource`: a table for joins, from an object in a bucket.

use aws_protocol::ApiError;
use aws_protocol::shapes::{Nested, shapes};
use resources::analytics_app::{ReferenceDataSource, S3Location, SqlApp};

use crate::configuration::{Described, part_id};
use crate::parts::{Part, PartDetails};
use crate::schema::SourceSchema;
use crate::texts::{ARN, ID, KEY, SQL_NAME};

shapes! {
    /// AWS's `ReferenceDataSource`, `ReferenceDataSourceUpdate` and `ReferenceDataSourceDescription`.
    Reference {
        ReferenceId: String, Never, ID;
        TableName / "TableNameUpdate" / "TableName": String, OnCreate, SQL_NAME;
        S3ReferenceDataSource / "S3ReferenceDataSourceUpdate" / "S3ReferenceDataSourceDescription": ReferenceObject,
            OnCreate, Nested;
        ReferenceSchema / "ReferenceSchemaUpdate" / "ReferenceSchema": SourceSchema, OnCreate, Nested;
    }

    /// AWS's `S3ReferenceDataSource`.
    ReferenceObject {
        BucketARN / "BucketARNUpdate" / "BucketARN": String, OnCreate, ARN;
        FileKey / "FileKeyUpdate" / "FileKey": String, OnCreate, KEY;
        ReferenceRoleARN / "ReferenceRoleARNUpdate" / "ReferenceRoleARN": String, Never, ARN;
    }
}

impl Part for ReferenceDataSource {
    const KIND: &str = "reference table";

    fn all(sql: &SqlApp) -> &[ReferenceDataSource] {
        sql.reference_data_sources.as_deref().unwrap_or_default()
    }

    fn all_mut(sql: &mut SqlApp) -> &mut Vec<ReferenceDataSource> {
        sql.reference_data_sources.get_or_insert_default()
    }

    fn hash(&self) -> String {
        part_id(&self.table_name)
    }
}

impl Reference {
    /// Writes the members to a reference table. Members that the request omits stay as they are.
    pub(crate) fn apply(
        &self,
        source: &mut ReferenceDataSource,
        details: &mut PartDetails,
    ) -> Result<(), ApiError> {
        if let Some(name) = &self.TableName {
            source.table_name.clone_from(name);
        }
        if let Some(object) = &self.S3ReferenceDataSource {
            details.table_role = object.ReferenceRoleARN.clone().or(details.table_role.take());
            let location = source.s3.get_or_insert_with(S3Location::default);
            if let Some(arn) = &object.BucketARN {
                let name = arn.rsplit_once(":::").map_or(arn.as_str(), |(_, name)| name);
                name.clone_into(&mut location.bucket);
            }
            if let Some(key) = &object.FileKey {
                location.prefix = Some(key.clone());
            }
            (source.config_map, source.directory) = (None, None);
        }
        if let Some(schema) = &self.ReferenceSchema {
            schema.apply(&mut source.schema, details);
        }
        Ok(())
    }

    pub(crate) fn describe_all(described: Described<'_>) -> Vec<Reference> {
        let describe =
            |(source, id, details): (&ReferenceDataSource, String, PartDetails)| Reference {
                ReferenceId: Some(id),
                TableName: Some(source.table_name.clone()),
                S3ReferenceDataSource: source.s3.as_ref().map(|location| ReferenceObject {
                    BucketARN: Some(format!("arn:aws:s3:::{}", location.bucket)),
                    FileKey: location.prefix.clone(),
                    ReferenceRoleARN: details.table_role.clone(),
                }),
                ReferenceSchema: Some(SourceSchema::describe(&source.schema, &details)),
            };
        described.each_part().map(describe).collect()
    }
}
