//! Destinations that receive records over the network: search engines, HTTP, Splunk, Kafka, a
//! Stream.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::pods::{AwsCredentials, ClientTls, SecretRef, UserCredentials};

/// Documents in Elasticsearch or OpenSearch.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SearchDestination {
    /// The URL of the cluster, as in https://search:9200, or the ARN of a domain that has a binding.
    #[schemars(length(max = 512), extend("pattern" = "^(https?://|arn:)"))]
    pub endpoint: String,

    /// The name of the index, or the start of it with index rotation.
    #[schemars(length(min = 1, max = 80), extend("pattern" = "^[^A-Z\\\\/*?\"<>| ,#]+$"))]
    pub index_name: String,

    /// How often a new index is started. OneDay when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub index_rotation: Option<IndexRotation>,

    /// The origin of document ids. FIREHOSE_DEFAULT when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub document_id: Option<DocumentIdFormat>,

    /// The format of records that update and delete documents. Each record is a new document when
    /// not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub changelog: Option<ChangelogFormat>,

    /// With changelog: the members of a row whose values are the id of its document.
    #[schemars(length(min = 1, max = 100))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unique_keys: Option<Vec<String>>,

    /// The mapping type of the documents, for Elasticsearch before version 7. None when not set.
    #[schemars(length(min = 1, max = 100))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub type_name: Option<String>,

    /// The credentials. No authentication when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credentials: Option<SearchCredentials>,

    /// How the server's certificate is verified.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tls: Option<ClientTls>,
}

/// The format of change events. DebeziumJson: the JSON of Debezium, which is debezium-json in Flink
/// SQL.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ChangelogFormat {
    /// The JSON of Debezium.
    DebeziumJson,
}

/// How often a new index is started. The name of an index is indexName and the time in UTC:
/// -YYYY-MM-DD-HH for OneHour, -YYYY-MM-DD for OneDay, -YYYY-wNN for OneWeek, -YYYY-MM for
/// OneMonth. NoRotation: always indexName. OneDay when not set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum IndexRotation {
    /// The name of the index is always `indexName`.
    NoRotation,
    /// The name of the index ends with -YYYY-MM-DD-HH.
    OneHour,
    /// The name of the index ends with -YYYY-MM-DD.
    #[default]
    OneDay,
    /// The name of the index ends with -YYYY-wNN.
    OneWeek,
    /// The name of the index ends with -YYYY-MM.
    OneMonth,
}

/// The origin of document ids. FIREHOSE_DEFAULT: Leat derives the id from the position of the
/// record, so a record that is delivered twice is stored once. NO_DOCUMENT_ID: the search engine
/// generates the id, which is faster, but a record that is delivered twice is stored twice.
/// FIREHOSE_DEFAULT when not set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum DocumentIdFormat {
    /// Leat derives the id from the position of the record, so a record that is delivered twice is
    /// stored once.
    #[default]
    FirehoseDefault,
    /// The search engine generates the id: faster, but a record that is delivered twice is stored
    /// twice.
    NoDocumentId,
}

/// The credentials. Set exactly one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "[has(self.basic), has(self.apiKeyRef), has(self.aws)].exists_one(set, set)",
    "message": "set exactly one of the credentials: basic, apiKeyRef or aws"
}]))]
pub struct SearchCredentials {
    /// A user name and a password.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub basic: Option<UserCredentials>,

    /// The Secret entry with an API key of Elasticsearch, in its encoded form.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub api_key_ref: Option<SecretRef>,

    /// Signs requests, for Amazon OpenSearch Service.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub aws: Option<SearchSigning>,
}

/// How requests to Amazon OpenSearch Service are signed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SearchSigning {
    /// The AWS region.
    #[schemars(length(min = 1, max = 64))]
    pub region: String,

    /// True for a collection of OpenSearch Serverless. false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub serverless: Option<bool>,

    /// The access key. The pod's own identity when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credentials: Option<AwsCredentials>,
}

/// HTTP requests in the format that AWS documents for HTTP endpoint destinations.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct HttpDestination {
    /// The URL of the endpoint.
    #[schemars(length(max = 1000), extend("pattern" = "^https?://"))]
    pub url: String,

    /// The display name of the endpoint.
    #[schemars(length(min = 1, max = 256))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,

    /// The Secret entry that is sent as header X-Amz-Firehose-Access-Key. Nothing when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub access_key_ref: Option<SecretRef>,

    /// The compression of request bodies. NONE when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub content_encoding: Option<ContentEncoding>,

    /// Attributes that are sent as header X-Amz-Firehose-Common-Attributes.
    #[schemars(extend("maxProperties" = 50))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub common_attributes: Option<BTreeMap<String, String>>,

    /// How the server's certificate is verified.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tls: Option<ClientTls>,
}

/// The compression of request bodies. NONE when not set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum ContentEncoding {
    /// No compression.
    #[default]
    None,
    /// RFC 1952.
    Gzip,
}

/// Events in Splunk, sent to its HTTP event collector with indexer acknowledgment.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SplunkDestination {
    /// The URL of the collector, as in https://splunk:8088.
    #[schemars(length(max = 2048), extend("pattern" = "^https?://"))]
    pub hec_endpoint: String,

    /// The endpoint of the collector. Raw when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hec_endpoint_type: Option<HecEndpointType>,

    /// The Secret entry with the collector's token.
    pub hec_token_ref: SecretRef,

    /// The time limit for the acknowledgment, in seconds. 300 when not set.
    #[schemars(range(min = 180, max = 600))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hec_acknowledgment_timeout_seconds: Option<u32>,

    /// How the server's certificate is verified.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tls: Option<ClientTls>,
}

/// The endpoint of Splunk's HTTP event collector. Raw: accepts records of any format. Event:
/// accepts records in Splunk's event JSON. Raw when not set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum HecEndpointType {
    /// Accepts records of any format.
    #[default]
    Raw,
    /// Accepts records in Splunk's event JSON.
    Event,
}

/// Records in a Stream in the same namespace.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct StreamDestination {
    /// The name of the Stream.
    #[schemars(length(min = 1, max = 128))]
    pub name: String,

    /// A jq program that returns the partition key, as in .customer_id. The partition key of the
    /// source record when not set, or the record's id for directPut.
    #[schemars(length(min = 1, max = 1024))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub partition_key_query: Option<String>,
}

/// Messages in Apache Kafka.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct KafkaDestination {
    /// The addresses of some brokers, as in kafka-0:9092.
    #[schemars(length(min = 1, max = 16), inner(length(min = 3, max = 261)))]
    pub bootstrap_servers: Vec<String>,

    /// The topic.
    #[schemars(length(min = 1, max = 249), extend("pattern" = "^[a-zA-Z0-9._-]+$"))]
    pub topic: String,

    /// A jq program that returns the key of the message, as in .customer_id. The partition key of
    /// the record when not set; no key for directPut.
    #[schemars(length(min = 1, max = 1024))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key_query: Option<String>,

    /// The compression of messages. none when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub compression: Option<KafkaCompression>,

    /// The credentials. No authentication when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sasl: Option<KafkaSasl>,

    /// TLS to the brokers. Plain text when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tls: Option<ClientTls>,
}

/// The compression of messages. none when not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum KafkaCompression {
    /// No compression.
    None,
    /// RFC 1952.
    Gzip,
    /// Snappy.
    Snappy,
    /// LZ4.
    Lz4,
    /// Zstandard.
    Zstd,
}

/// Settings of SASL authentication.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct KafkaSasl {
    /// The SASL mechanism. SCRAM-SHA-512 when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mechanism: Option<SaslMechanism>,

    /// The user name and the password.
    pub credentials: UserCredentials,
}

/// The SASL mechanism. PLAIN sends the password itself and requires tls. SCRAM-SHA-512 when not
/// set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum SaslMechanism {
    /// Sends the password itself, so TLS is required.
    #[serde(rename = "PLAIN")]
    Plain,
    /// RFC 5802 with SHA-256.
    #[serde(rename = "SCRAM-SHA-256")]
    ScramSha256,
    /// RFC 5802 with SHA-512.
    #[serde(rename = "SCRAM-SHA-512")]
    ScramSha512,
}
