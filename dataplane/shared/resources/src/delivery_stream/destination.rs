//! The destination of a delivery stream.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    AzureBlobDestination, DirectoryDestination, FunctionDestination, GcsDestination,
    HttpDestination, IcebergDestination, KafkaDestination, Objects, RedshiftDestination,
    S3Destination, SearchDestination, SnowflakeDestination, SplunkDestination, StreamDestination,
};

/// The destination. Set exactly one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "[has(self.s3), has(self.gcs), has(self.azureBlob), has(self.redshift), \
        has(self.elasticsearch), has(self.opensearch), has(self.snowflake), \
        has(self.httpEndpoint), has(self.splunk), has(self.iceberg), \
        has(self.stream), has(self.function), has(self.kafka), \
        has(self.directory)].exists_one(set, set)",
    "message": "set exactly one destination: s3, gcs, azureBlob, redshift, elasticsearch, \
        opensearch, snowflake, httpEndpoint, splunk, iceberg, stream, function or kafka"
}]))]
pub struct Destination {
    /// Objects in Amazon S3 or in another server with the S3 API.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub s3: Option<S3Destination>,

    /// Objects in Google Cloud Storage.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gcs: Option<GcsDestination>,

    /// Objects in Azure Blob Storage.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub azure_blob: Option<AzureBlobDestination>,

    /// Files in a directory. Only for leat standalone.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub directory: Option<DirectoryDestination>,

    /// Rows in an Amazon Redshift table, loaded from objects in S3.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub redshift: Option<RedshiftDestination>,

    /// Documents in Elasticsearch.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub elasticsearch: Option<SearchDestination>,

    /// Documents in OpenSearch.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub opensearch: Option<SearchDestination>,

    /// Rows in Snowflake.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snowflake: Option<SnowflakeDestination>,

    /// HTTP requests in the format that AWS documents for HTTP endpoint destinations.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub http_endpoint: Option<HttpDestination>,

    /// Events in Splunk.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub splunk: Option<SplunkDestination>,

    /// Rows in Apache Iceberg tables.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub iceberg: Option<IcebergDestination>,

    /// Records in a Stream in the same namespace.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stream: Option<StreamDestination>,

    /// Calls of a function, as by an event source mapping of AWS Lambda. Needs source.stream.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub function: Option<FunctionDestination>,

    /// Not implemented: a delivery stream to Apache Kafka does not run. Read the stream with Kafka
    /// Connect or Flink instead.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kafka: Option<KafkaDestination>,
}

impl Destination {
    /// The name and the object settings of the destination, if it stores objects.
    #[must_use]
    pub fn objects(&self) -> Option<(&'static str, Objects<'_>)> {
        let s3 = self.s3.as_ref().map(|it| ("s3", it.objects()));
        let gcs = self.gcs.as_ref().map(|it| ("gcs", it.objects()));
        let azure = self.azure_blob.as_ref().map(|it| ("azureBlob", it.objects()));
        s3.or(gcs).or(azure).or(self.directory.as_ref().map(|it| ("directory", it.objects())))
    }

    /// The names of all destinations that are set, as users write them.
    #[must_use]
    pub fn names(&self) -> Vec<&'static str> {
        let all = [
            ("s3", self.s3.is_some()),
            ("gcs", self.gcs.is_some()),
            ("azureBlob", self.azure_blob.is_some()),
            ("directory", self.directory.is_some()),
            ("redshift", self.redshift.is_some()),
            ("elasticsearch", self.elasticsearch.is_some()),
            ("opensearch", self.opensearch.is_some()),
            ("snowflake", self.snowflake.is_some()),
            ("httpEndpoint", self.http_endpoint.is_some()),
            ("splunk", self.splunk.is_some()),
            ("iceberg", self.iceberg.is_some()),
            ("stream", self.stream.is_some()),
            ("function", self.function.is_some()),
            ("kafka", self.kafka.is_some()),
        ];
        all.into_iter().filter(|(_, is_set)| *is_set).map(|(name, _)| name).collect()
    }
}
