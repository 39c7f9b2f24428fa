//! The destinations of delivery streams, each with its own settings.

use std::collections::BTreeMap;
use std::time::Duration;

use resources::delivery_stream::{
    ContentEncoding, DataLoadingOption, DeliveryStreamSpec, Destination, DocumentIdFormat,
    DynamicPartitioning, HecEndpointType, HttpDestination, IcebergDestination, IcebergRouting,
    IcebergStore, IcebergTable, IndexRotation, Objects, RedshiftDataApi, RedshiftDestination,
    SearchCredentials, SearchDestination, SnowflakeDestination, SplunkDestination,
    StreamDestination,
};
use resources::pods::{AwsCredentials, SecretRef, UserCredentials};

use super::bucket::{Bucket, ObjectLayout, S3Bucket, TlsSettings};
use super::catalog::IcebergCatalogSettings;
use super::conversion::FormatConversionSettings;
use super::function::FunctionSettings;
use super::seconds;

/// The destination of the records.
#[derive(Clone, Debug, PartialEq)]
pub enum DestinationSettings {
    ObjectStore(Box<ObjectStoreSettings>),
    Redshift(Box<RedshiftSettings>),
    Search(Box<SearchSettings>),
    Snowflake(Box<SnowflakeSettings>),
    HttpEndpoint(Box<HttpEndpointSettings>),
    Splunk(Box<SplunkSettings>),
    Iceberg(Box<IcebergSettings>),
    Stream(StreamSettings),
    Function(Box<FunctionSettings>),
    /// Not supported by this version.
    Kafka,
}

/// Objects in a bucket.
#[derive(Clone, Debug, PartialEq)]
pub struct ObjectStoreSettings {
    pub bucket: Bucket,
    pub layout: ObjectLayout,
    /// If `None`: records are written without conversion.
    pub conversion: Option<FormatConversionSettings>,
    /// The maximum number of partitions that are open at the same time. If `None`: records are not
    /// partitioned.
    pub partitions_max: Option<u32>,
}

/// A table in Amazon Redshift, loaded from objects in a bucket.
#[derive(Clone, Debug, PartialEq)]
pub struct RedshiftSettings {
    pub database: RedshiftDatabase,
    pub copy: CopySettings,
    pub bucket: S3Bucket,
    pub layout: ObjectLayout,
}

/// The access to the database.
#[derive(Clone, Debug, PartialEq)]
pub enum RedshiftDatabase {
    Connection {
        jdbc_url: String,
        user: UserCredentials,
        /// Must be `None` if the URL disables TLS.
        tls: Option<TlsSettings>,
    },
    DataApi {
        api: RedshiftDataApi,
        tls: TlsSettings,
    },
}

/// The parts of the COPY command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CopySettings {
    pub table: String,
    /// Separated by commas. If `None`: all columns in the order of the table.
    pub columns: Option<String>,
    pub options: String,
    /// The region of the bucket, if the resource names it. Otherwise, Redshift assumes its own
    /// region.
    pub region: Option<String>,
}

/// Documents in Elasticsearch or OpenSearch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SearchSettings {
    pub engine: SearchEngine,
    pub endpoint: String,
    /// The name of the index, or the start of it with index rotation.
    pub index_name: String,
    pub index_rotation: IndexRotation,
    pub document_id: DocumentIdFormat,
    /// The keys of rows, if the records are change events.
    pub changelog_keys: Option<Vec<String>>,
    /// For Elasticsearch before version 7.
    pub type_name: Option<String>,
    pub authentication: Option<SearchAuthentication>,
    pub tls: TlsSettings,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SearchEngine {
    Elasticsearch,
    OpenSearch,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SearchAuthentication {
    Basic(UserCredentials),
    ApiKey(SecretRef),
    /// Signs requests, for Amazon OpenSearch Service.
    Aws {
        region: String,
        is_serverless: bool,
        credentials: Option<AwsCredentials>,
    },
}

/// Rows in a Snowflake table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SnowflakeSettings {
    pub account_url: String,
    pub user: String,
    /// Replaces `user`.
    pub user_secret: Option<SecretRef>,
    /// PKCS #8, in PEM.
    pub private_key: SecretRef,
    pub key_passphrase: Option<SecretRef>,
    /// If `None`: the user's default role.
    pub role: Option<String>,
    pub database: String,
    pub schema: String,
    pub table: String,
    pub row: SnowflakeRow,
    pub loading: SnowflakeLoading,
}

/// How records are mapped to columns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SnowflakeRow {
    /// Each member of the record goes into the column of the same name.
    Members,
    /// The record goes into one column.
    Content { column: String },
    /// The record goes into one column, its metadata into another.
    ContentAndMetadata { column: String, metadata_column: String },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SnowflakeLoading {
    SnowpipeStreaming,
    /// Loads rows by INSERT statements in this warehouse. If `None`: in the user's default
    /// warehouse.
    Insert {
        warehouse: Option<String>,
    },
}

/// HTTP requests in the format that AWS documents for HTTP endpoint destinations.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HttpEndpointSettings {
    pub url: String,
    /// Sent as `X-Amz-Firehose-Access-Key`.
    pub access_key: Option<SecretRef>,
    pub content_encoding: ContentEncoding,
    /// Sent as `X-Amz-Firehose-Common-Attributes`.
    pub common_attributes: Option<BTreeMap<String, String>>,
    pub tls: TlsSettings,
}

/// Events for Splunk's HTTP event collector.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SplunkSettings {
    pub endpoint: String,
    pub endpoint_type: HecEndpointType,
    pub token: SecretRef,
    /// The time limit for the indexer's acknowledgment.
    pub acknowledgment_timeout: Duration,
    pub tls: TlsSettings,
}

/// Rows in Apache Iceberg tables.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IcebergSettings {
    pub catalog: IcebergCatalogSettings,
    /// The object store of the tables' files. If `None`: the one that the catalog names.
    pub store: Option<IcebergStoreSettings>,
    pub tables: Vec<IcebergTableSettings>,
    pub routing: IcebergRoutingSettings,
    /// True if the records are change events.
    pub is_changelog: bool,
    /// True to refuse updates and deletes.
    pub append_only: bool,
    /// True to add columns for new keys in records, and to widen columns for larger numbers.
    pub schema_evolution: bool,
    pub table_creation: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IcebergStoreSettings {
    pub region: Option<String>,
    pub endpoint: Option<String>,
    pub credentials: Option<AwsCredentials>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IcebergTableSettings {
    pub database: String,
    pub table: String,
    /// The columns that identify a row. If empty: the table's identifier fields.
    pub unique_keys: Vec<String>,
    /// The columns by which a new table is partitioned.
    pub partition_by: Vec<String>,
    pub error_prefix: Option<TableErrorPrefix>,
}

/// The prefix for the records that a table refused, in relation to the backup's `errorOutputPrefix`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TableErrorPrefix {
    /// Plain text.
    Appended(String),
    /// Can have expressions.
    Replacing(String),
}

/// jq programs that return the table and the operation for a record.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct IcebergRoutingSettings {
    /// If `None`: the namespace of all tables.
    pub database: Option<String>,
    /// If `None`: the single table.
    pub table: Option<String>,
    /// If `None`: every record is inserted.
    pub operation: Option<String>,
}

/// Records in another Stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StreamSettings {
    pub name: String,
    /// A jq program. If `None`: the partition key of the source record, or a random one for
    /// DirectPut.
    pub partition_key_query: Option<String>,
}

impl DestinationSettings {
    /// The destination of a spec; `None` if it lacks a required choice.
    #[must_use]
    pub fn of(spec: &DeliveryStreamSpec) -> Option<DestinationSettings> {
        let Destination {
            s3,
            gcs,
            azure_blob,
            directory,
            redshift,
            elasticsearch,
            opensearch,
            snowflake,
            http_endpoint,
            splunk,
            iceberg,
            stream,
            function,
            kafka,
        } = &spec.destination;
        let object_store = |bucket, objects| {
            let settings = ObjectStoreSettings::of(spec, bucket, objects)?;
            Some(DestinationSettings::ObjectStore(Box::new(settings)))
        };
        let search = |engine, it| {
            Some(DestinationSettings::Search(Box::new(SearchSettings::of(engine, it)?)))
        };
        if let Some(it) = s3 {
            object_store(Bucket::S3(it.into()), it.objects())
        } else if let Some(it) = gcs {
            object_store(Bucket::Gcs(it.into()), it.objects())
        } else if let Some(it) = azure_blob {
            object_store(Bucket::AzureBlob(it.into()), it.objects())
        } else if let Some(it) = directory {
            object_store(Bucket::Directory(it.path.clone()), it.objects())
        } else if let Some(it) = redshift {
            Some(DestinationSettings::Redshift(Box::new(RedshiftSettings::of(it)?)))
        } else if let Some(it) = elasticsearch {
            search(SearchEngine::Elasticsearch, it)
        } else if let Some(it) = opensearch {
            search(SearchEngine::OpenSearch, it)
        } else if let Some(it) = snowflake {
            Some(DestinationSettings::Snowflake(Box::new(SnowflakeSettings::of(it)?)))
        } else if let Some(it) = http_endpoint {
            Some(DestinationSettings::HttpEndpoint(Box::new(it.into())))
        } else if let Some(it) = splunk {
            Some(DestinationSettings::Splunk(Box::new(it.into())))
        } else if let Some(it) = iceberg {
            Some(DestinationSettings::Iceberg(Box::new(IcebergSettings::of(it)?)))
        } else if let Some(StreamDestination { name, partition_key_query }) = stream {
            let (name, partition_key_query) = (name.clone(), partition_key_query.clone());
            Some(DestinationSettings::Stream(StreamSettings { name, partition_key_query }))
        } else if let Some(it) = function {
            Some(DestinationSettings::Function(Box::new(FunctionSettings::of(it)?)))
        } else {
            kafka.as_ref().map(|_| DestinationSettings::Kafka)
        }
    }

    /// The name of the destination's field in the resource.
    #[must_use]
    pub fn name(&self) -> &'static str {
        match self {
            DestinationSettings::ObjectStore(it) => it.bucket.type_name(),
            DestinationSettings::Redshift(_) => "redshift",
            DestinationSettings::Search(it) => match it.engine {
                SearchEngine::Elasticsearch => "elasticsearch",
                SearchEngine::OpenSearch => "opensearch",
            },
            DestinationSettings::Snowflake(_) => "snowflake",
            DestinationSettings::HttpEndpoint(_) => "httpEndpoint",
            DestinationSettings::Splunk(_) => "splunk",
            DestinationSettings::Iceberg(_) => "iceberg",
            DestinationSettings::Stream(_) => "stream",
            DestinationSettings::Function(_) => "function",
            DestinationSettings::Kafka => "kafka",
        }
    }
}

/// The maximum number of partitions that are open at the same time; `None` if records are not
/// partitioned.
#[must_use]
pub fn partitions_max(spec: &DeliveryStreamSpec) -> Option<u32> {
    let DynamicPartitioning { enabled, active_partitions_max, .. } =
        spec.dynamic_partitioning.as_ref()?;
    enabled.unwrap_or(false).then(|| active_partitions_max.unwrap_or(500))
}

impl ObjectStoreSettings {
    fn of(
        spec: &DeliveryStreamSpec,
        bucket: Bucket,
        objects: Objects<'_>,
    ) -> Option<ObjectStoreSettings> {
        Some(ObjectStoreSettings {
            bucket,
            layout: objects.into(),
            conversion: match &spec.format_conversion {
                Some(conversion) => Some(FormatConversionSettings::of(conversion)?),
                None => None,
            },
            partitions_max: partitions_max(spec),
        })
    }
}

impl RedshiftSettings {
    /// The settings of a resource; `None` if it lacks a required choice.
    #[must_use]
    pub fn of(redshift: &RedshiftDestination) -> Option<RedshiftSettings> {
        let RedshiftDestination { cluster_jdbc_url, credentials, data_api, copy_command, s3, tls } =
            redshift;
        let database = match (cluster_jdbc_url, credentials, data_api) {
            (Some(url), Some(user), None) => RedshiftDatabase::Connection {
                jdbc_url: url.clone(),
                user: user.clone(),
                tls: tls.as_ref().map(|tls| Some(tls).into()),
            },
            (None, None, Some(api)) => {
                RedshiftDatabase::DataApi { api: api.clone(), tls: tls.as_ref().into() }
            }
            _ => return None,
        };
        Some(RedshiftSettings {
            database,
            copy: CopySettings {
                table: copy_command.data_table_name.clone(),
                columns: copy_command.data_table_columns.clone(),
                options: copy_command.copy_options.clone().unwrap_or_default(),
                region: s3.region.clone(),
            },
            bucket: s3.into(),
            layout: s3.objects().into(),
        })
    }
}

impl SearchSettings {
    /// The settings of a resource; `None` if it lacks a required choice.
    #[must_use]
    pub fn of(engine: SearchEngine, search: &SearchDestination) -> Option<SearchSettings> {
        let authentication = match &search.credentials {
            Some(credentials) => Some(SearchAuthentication::of(credentials)?),
            None => None,
        };
        Some(SearchSettings {
            engine,
            endpoint: search.endpoint.clone(),
            index_name: search.index_name.clone(),
            index_rotation: search.index_rotation.unwrap_or_default(),
            document_id: search.document_id.unwrap_or_default(),
            changelog_keys: search.changelog.and(search.unique_keys.clone()),
            type_name: search.type_name.clone(),
            authentication,
            tls: search.tls.as_ref().into(),
        })
    }
}

impl SearchAuthentication {
    pub(crate) fn of(credentials: &SearchCredentials) -> Option<SearchAuthentication> {
        let SearchCredentials { basic, api_key_ref, aws } = credentials;
        let basic = basic.clone().map(SearchAuthentication::Basic);
        let api_key = api_key_ref.clone().map(SearchAuthentication::ApiKey);
        let aws = aws.as_ref().map(|signing| SearchAuthentication::Aws {
            region: signing.region.clone(),
            is_serverless: signing.serverless.unwrap_or(false),
            credentials: signing.credentials.clone(),
        });
        basic.or(api_key).or(aws)
    }
}

impl SnowflakeSettings {
    /// The settings of a resource; `None` if it lacks a required choice.
    #[must_use]
    pub fn of(snowflake: &SnowflakeDestination) -> Option<SnowflakeSettings> {
        let column = || snowflake.content_column_name.clone();
        let metadata_column = || snowflake.metadata_column_name.clone();
        Some(SnowflakeSettings {
            account_url: snowflake.account_url.clone(),
            user: snowflake.user.clone(),
            user_secret: snowflake.user_ref.clone(),
            private_key: snowflake.private_key_ref.clone(),
            key_passphrase: snowflake.key_passphrase_ref.clone(),
            role: snowflake.role.clone(),
            database: snowflake.database.clone(),
            schema: snowflake.schema.clone(),
            table: snowflake.table.clone(),
            row: match snowflake.data_loading_option.unwrap_or_default() {
                DataLoadingOption::JsonMapping => SnowflakeRow::Members,
                DataLoadingOption::VariantContentMapping => {
                    SnowflakeRow::Content { column: column()? }
                }
                DataLoadingOption::VariantContentAndMetadataMapping => {
                    let (column, metadata_column) = (column()?, metadata_column()?);
                    SnowflakeRow::ContentAndMetadata { column, metadata_column }
                }
            },
            loading: match &snowflake.sql {
                None => SnowflakeLoading::SnowpipeStreaming,
                Some(sql) => SnowflakeLoading::Insert { warehouse: sql.warehouse.clone() },
            },
        })
    }
}

impl From<&HttpDestination> for HttpEndpointSettings {
    fn from(http: &HttpDestination) -> HttpEndpointSettings {
        HttpEndpointSettings {
            url: http.url.clone(),
            access_key: http.access_key_ref.clone(),
            content_encoding: http.content_encoding.unwrap_or_default(),
            common_attributes: http.common_attributes.clone(),
            tls: http.tls.as_ref().into(),
        }
    }
}

impl From<&SplunkDestination> for SplunkSettings {
    fn from(splunk: &SplunkDestination) -> SplunkSettings {
        SplunkSettings {
            endpoint: splunk.hec_endpoint.clone(),
            endpoint_type: splunk.hec_endpoint_type.unwrap_or_default(),
            token: splunk.hec_token_ref.clone(),
            acknowledgment_timeout: seconds(splunk.hec_acknowledgment_timeout_seconds, 300),
            tls: splunk.tls.as_ref().into(),
        }
    }
}

impl IcebergSettings {
    /// The settings of a resource; `None` if it lacks a required choice.
    #[must_use]
    pub fn of(iceberg: &IcebergDestination) -> Option<IcebergSettings> {
        Some(IcebergSettings {
            catalog: IcebergCatalogSettings::of(&iceberg.catalog)?,
            store: iceberg.s3.as_ref().map(Into::into),
            tables: iceberg.tables.iter().flatten().map(Into::into).collect(),
            routing: iceberg.routing.as_ref().map(Into::into).unwrap_or_default(),
            is_changelog: iceberg.changelog.is_some(),
            append_only: iceberg.append_only.unwrap_or(false),
            schema_evolution: iceberg.schema_evolution.unwrap_or(false),
            table_creation: iceberg.table_creation.unwrap_or(false),
        })
    }
}

impl From<&IcebergStore> for IcebergStoreSettings {
    fn from(store: &IcebergStore) -> IcebergStoreSettings {
        IcebergStoreSettings {
            region: store.region.clone(),
            endpoint: store.endpoint.clone(),
            credentials: store.credentials.clone(),
        }
    }
}

impl From<&IcebergTable> for IcebergTableSettings {
    fn from(table: &IcebergTable) -> IcebergTableSettings {
        let replacing = table.s3_error_output_prefix.clone().map(TableErrorPrefix::Replacing);
        IcebergTableSettings {
            database: table.database.clone(),
            table: table.table.clone(),
            unique_keys: table.unique_keys.clone().unwrap_or_default(),
            partition_by: table.partition_by.clone().unwrap_or_default(),
            error_prefix: replacing
                .or(table.error_output_prefix.clone().map(TableErrorPrefix::Appended)),
        }
    }
}

impl From<&IcebergRouting> for IcebergRoutingSettings {
    fn from(routing: &IcebergRouting) -> IcebergRoutingSettings {
        let IcebergRouting { database, table, operation } = routing.clone();
        IcebergRoutingSettings { database, table, operation }
    }
}
