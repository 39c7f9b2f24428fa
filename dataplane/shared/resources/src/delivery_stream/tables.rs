//! Destinations that store records as rows of a table: Redshift, Snowflake, Iceberg.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::S3Destination;
use crate::pods::{AwsCredentials, ClientTls, SecretRef, UserCredentials};

/// A table in Amazon Redshift or in another database with its COPY command. Leat writes objects to
/// a bucket and loads them from there.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [
    {
        "rule": "[has(self.clusterJdbcUrl), has(self.dataApi)].exists_one(set, set)",
        "message": "set exactly one of clusterJdbcUrl and dataApi"
    },
    {
        "rule": "has(self.clusterJdbcUrl) == has(self.credentials)",
        "message": "credentials are for clusterJdbcUrl: set both or neither"
    }
]))]
pub struct RedshiftDestination {
    /// The URL for a direct connection to the database, as in jdbc:redshift://HOST:5439/DATABASE.
    #[schemars(length(max = 512), extend("pattern" = "^jdbc:(redshift|postgresql)://"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cluster_jdbc_url: Option<String>,

    /// The database user for clusterJdbcUrl.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credentials: Option<UserCredentials>,

    /// Access to the database by the Redshift Data API, without a direct connection.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data_api: Option<RedshiftDataApi>,

    /// The table and the options of the COPY command.
    pub copy_command: CopyCommand,

    /// The bucket to load from. Its prefix must not contain expressions; its compression must be
    /// UNCOMPRESSED, GZIP or ZSTD.
    pub s3: S3Destination,

    /// How the server's certificate is verified.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tls: Option<ClientTls>,
}

/// Access to a database by the Redshift Data API.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [
    {
        "rule": "[has(self.clusterIdentifier), has(self.workgroupName)].exists_one(set, set)",
        "message": "set exactly one of clusterIdentifier and workgroupName"
    },
    {
        "rule": "!(has(self.dbUser) && has(self.secretArn))",
        "message": "set dbUser or secretArn, not both"
    },
    {
        "rule": "!has(self.dbUser) || has(self.clusterIdentifier)",
        "message": "dbUser is for clusterIdentifier: a workgroup uses secretArn or the identity of the caller"
    }
]))]
pub struct RedshiftDataApi {
    /// The identifier of a provisioned cluster.
    #[schemars(length(min = 1, max = 63))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cluster_identifier: Option<String>,

    /// The name of a Redshift Serverless workgroup.
    #[schemars(length(min = 3, max = 128))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub workgroup_name: Option<String>,

    /// The database.
    #[schemars(length(min = 1, max = 127))]
    pub database: String,

    /// The database user, for clusterIdentifier. The identity of the caller when neither this nor
    /// secretArn is set.
    #[schemars(length(min = 1, max = 127))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub db_user: Option<String>,

    /// The ARN of an AWS Secrets Manager secret with the database user.
    #[schemars(length(min = 1, max = 2048))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub secret_arn: Option<String>,

    /// The AWS region.
    #[schemars(length(min = 1, max = 64))]
    pub region: String,

    /// The URL of the Redshift Data API, for servers other than AWS. AWS's when not set.
    #[schemars(length(max = 1000), extend("pattern" = "^https?://"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<String>,

    /// The access key for the calls. The pod's own identity when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credentials: Option<AwsCredentials>,
}

/// The parts of Redshift's COPY command.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CopyCommand {
    /// The name of the table, with its schema if needed, as in public.clicks.
    #[schemars(length(min = 1, max = 512))]
    pub data_table_name: String,

    /// The columns, separated by commas. All columns in the order of the table when not set.
    #[schemars(length(min = 1, max = 204800))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data_table_columns: Option<String>,

    /// The end of the command, as in JSON 'auto' GZIP. Nothing when not set.
    #[schemars(length(min = 1, max = 204800))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub copy_options: Option<String>,
}

/// Rows in Snowflake, loaded by Snowpipe Streaming or by INSERT statements.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [
    {
        "rule": "has(self.user) != has(self.userRef)",
        "message": "set exactly one of user and userRef"
    },
    {
        "rule": "!has(self.dataLoadingOption) || self.dataLoadingOption == 'JSON_MAPPING' || \
            has(self.contentColumnName)",
        "message": "VARIANT_* options put records into a column: set contentColumnName"
    },
    {
        "rule": "!has(self.dataLoadingOption) || \
            self.dataLoadingOption != 'VARIANT_CONTENT_AND_METADATA_MAPPING' || \
            has(self.metadataColumnName)",
        "message": "this option puts metadata into a column: set metadataColumnName"
    }
]))]
pub struct SnowflakeDestination {
    /// The URL of the account, as in https://ORGANISATION-ACCOUNT.snowflakecomputing.com.
    #[schemars(length(max = 2048), extend("pattern" = "^https?://"))]
    pub account_url: String,

    /// The user.
    #[schemars(length(min = 1, max = 255))]
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub user: String,

    /// The Secret entry with the user, instead of user.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub user_ref: Option<SecretRef>,

    /// The Secret entry with the user's private key, PKCS #8 in PEM.
    pub private_key_ref: SecretRef,

    /// The Secret entry with the passphrase of the private key, if the key is encrypted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key_passphrase_ref: Option<SecretRef>,

    /// The role of the session. The user's default when not set.
    #[schemars(length(min = 1, max = 255))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub role: Option<String>,

    /// The database.
    #[schemars(length(min = 1, max = 255))]
    pub database: String,

    /// The schema.
    #[schemars(length(min = 1, max = 255))]
    pub schema: String,

    /// The table.
    #[schemars(length(min = 1, max = 255))]
    pub table: String,

    /// How records are mapped to columns. JSON_MAPPING when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data_loading_option: Option<DataLoadingOption>,

    /// The column for the record, for the VARIANT_* options.
    #[schemars(length(min = 1, max = 255))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub content_column_name: Option<String>,

    /// The column for the metadata, for VARIANT_CONTENT_AND_METADATA_MAPPING.
    #[schemars(length(min = 1, max = 255))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub metadata_column_name: Option<String>,

    /// Loads rows by INSERT statements, for accounts without Snowpipe Streaming. They need a
    /// warehouse, and can store a row twice after a failure. Snowpipe Streaming when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sql: Option<SnowflakeSql>,
}

/// The settings for loading by INSERT statements.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SnowflakeSql {
    /// The warehouse that runs the statements. The user's default when not set.
    #[schemars(length(min = 1, max = 255))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub warehouse: Option<String>,
}

/// How records are mapped to columns. JSON_MAPPING: each top-level key goes into the column of the
/// same name. VARIANT_CONTENT_MAPPING: the whole record goes into one VARIANT column.
/// VARIANT_CONTENT_AND_METADATA_MAPPING: the metadata goes into a second one. JSON_MAPPING when not
/// set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum DataLoadingOption {
    /// Each top-level key goes into the column of the same name.
    #[default]
    JsonMapping,
    /// The record goes into one VARIANT column.
    VariantContentMapping,
    /// The record goes into one VARIANT column, its metadata into another.
    VariantContentAndMetadataMapping,
}

/// Rows in Apache Iceberg tables.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct IcebergDestination {
    /// The catalog.
    pub catalog: IcebergCatalog,

    /// The object store of the tables' files. The store that the catalog names when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub s3: Option<IcebergStore>,

    /// The tables. With a single table, it receives all records that routing does not send
    /// elsewhere.
    #[schemars(length(min = 1, max = 100))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tables: Option<Vec<IcebergTable>>,

    /// How the table and the operation of a record are determined.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub routing: Option<IcebergRouting>,

    /// The format of records that update and delete rows by their unique keys. Each record is a row
    /// when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub changelog: Option<super::ChangelogFormat>,

    /// True to accept inserts only and refuse updates and deletes. false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub append_only: Option<bool>,

    /// True to add columns for new keys in records, and to widen int and float columns for larger
    /// numbers. false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub schema_evolution: Option<bool>,

    /// True to create missing tables. false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub table_creation: Option<bool>,
}

/// An Iceberg catalog. Set exactly one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "[has(self.rest), has(self.glue)].exists_one(set, set)",
    "message": "set exactly one catalog: rest or glue"
}]))]
pub struct IcebergCatalog {
    /// A server with Iceberg's REST protocol.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rest: Option<RestCatalog>,

    /// An AWS Glue Data Catalog.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub glue: Option<GlueCatalog>,
}

/// A server with Iceberg's REST protocol.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "!(has(self.credentialRef) && has(self.signing))",
    "message": "set credentialRef or signing, not both"
}]))]
pub struct RestCatalog {
    /// The URL of the catalog.
    #[schemars(length(max = 1000), extend("pattern" = "^https?://"))]
    pub uri: String,

    /// The warehouse to request from the catalog. The catalog's default when not set.
    #[schemars(length(min = 1, max = 1024))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub warehouse: Option<String>,

    /// The Secret entry with a bearer token, or with CLIENT_ID:CLIENT_SECRET for OAuth 2. None when
    /// not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credential_ref: Option<SecretRef>,

    /// The URL that issues OAuth 2 tokens. The catalog's own when not set.
    #[schemars(length(max = 1000), extend("pattern" = "^https?://"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub oauth2_server_uri: Option<String>,

    /// The scope of OAuth 2 tokens, as in PRINCIPAL_ROLE:ALL for Apache Polaris. catalog when not
    /// set.
    #[schemars(length(max = 1000))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scope: Option<String>,

    /// Signs requests, for the catalogs of Amazon S3 Tables and AWS Glue.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub signing: Option<CatalogSigning>,

    /// How the server's certificate is verified.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tls: Option<ClientTls>,
}

/// How requests to a catalog of AWS are signed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CatalogSigning {
    /// The service's name in signatures: s3tables or glue.
    #[schemars(length(min = 1, max = 64))]
    pub service: String,

    /// The AWS region.
    #[schemars(length(min = 1, max = 64))]
    pub region: String,

    /// The access key. The pod's own identity when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credentials: Option<AwsCredentials>,
}

/// An AWS Glue Data Catalog.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct GlueCatalog {
    /// The AWS region.
    #[schemars(length(min = 1, max = 64))]
    pub region: String,

    /// The catalog id: an AWS account id. The account of the credentials when not set.
    #[schemars(length(min = 1, max = 255))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub catalog_id: Option<String>,

    /// The location of new tables, as in s3://lake/warehouse.
    #[schemars(length(min = 1, max = 1024))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub warehouse_location: Option<String>,

    /// The access key for the Glue API. The pod's own identity when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credentials: Option<AwsCredentials>,
}

/// The object store of the tables' files.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct IcebergStore {
    /// The region of the bucket. The one that S3 reports when not set; for other servers that of the
    /// environment variable AWS_REGION, or us-east-1.
    #[schemars(length(min = 1, max = 64))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub region: Option<String>,

    /// The URL of the server, for servers other than AWS. AWS's when not set.
    #[schemars(length(max = 1000), extend("pattern" = "^https?://"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<String>,

    /// The access key for requests to the store. The pod's own identity when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credentials: Option<AwsCredentials>,
}

/// A table that records go to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct IcebergTable {
    /// The namespace.
    #[schemars(length(min = 1, max = 255))]
    pub database: String,

    /// The table.
    #[schemars(length(min = 1, max = 255))]
    pub table: String,

    /// The columns that identify a row, for updates and deletes.
    /// The table's identifier fields when not set.
    #[schemars(length(max = 100), inner(length(min = 1, max = 255)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unique_keys: Option<Vec<String>>,

    /// The columns by which a new table is partitioned. None when not set.
    #[schemars(length(max = 100), inner(length(min = 1, max = 255)))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub partition_by: Option<Vec<String>>,

    /// The text after the backup's errorOutputPrefix in the keys of records that this table
    /// refused. Nothing when not set.
    #[schemars(length(min = 1, max = 1024))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error_output_prefix: Option<String>,

    /// The prefix for records that this table refused, with expressions. It replaces the errorOutputPrefix
    /// of the backup and of the table.
    #[schemars(length(min = 1, max = 1024))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub s3_error_output_prefix: Option<String>,
}

/// How the table and the operation of a record are determined: jq programs that run on each record.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct IcebergRouting {
    /// Returns the namespace, as in .database. The namespace of the listed tables when not set.
    #[schemars(length(min = 1, max = 8192))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub database: Option<String>,

    /// Returns the table, as in .table. The single table when not set.
    #[schemars(length(min = 1, max = 8192))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub table: Option<String>,

    /// Returns insert, update or delete. insert when not set.
    #[schemars(length(min = 1, max = 8192))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub operation: Option<String>,
}
