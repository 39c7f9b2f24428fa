//! The processing of records before delivery.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::pods::{AwsCredentials, ClientTls, SecretRef};

/// The processing of records before delivery, in this order: decompression,
/// cloudWatchLogExtraction, deaggregation, transform, metadataExtraction, appendDelimiter. Before
/// all steps, records that the Kinesis Producer Library aggregated are split.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Processing {
    /// Decompresses each record. Off when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub decompression: Option<Decompression>,

    /// True to extract the log events from records of a CloudWatch Logs subscription and drop its
    /// control messages. false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cloud_watch_log_extraction: Option<bool>,

    /// Splits records that contain several records. Off when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deaggregation: Option<Deaggregation>,

    /// Changes, splits or drops records. Off when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub transform: Option<Transform>,

    /// Extracts partition keys from JSON records. Off when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub metadata_extraction: Option<MetadataExtraction>,

    /// Text that is appended to each record, as in "\n". Nothing when not set.
    #[schemars(length(min = 1, max = 64))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub append_delimiter: Option<String>,
}

/// The compression of incoming records.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Decompression {
    /// The format. GZIP when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub format: Option<DecompressionFormat>,
}

/// The format in which records are compressed. GZIP when not set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum DecompressionFormat {
    /// RFC 1952, with one or more members.
    #[default]
    Gzip,
}

/// How records within a record are separated.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "(has(self.subRecordType) && self.subRecordType == 'DELIMITED') == has(self.delimiter)",
    "message": "set delimiter with subRecordType DELIMITED, and only with it"
}]))]
pub struct Deaggregation {
    /// The separation of the records. JSON when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sub_record_type: Option<SubRecordType>,

    /// The delimiter for subRecordType DELIMITED, in base64, as in Cg== for a line feed.
    #[schemars(length(min = 4, max = 88))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub delimiter: Option<String>,
}

/// How the records within a record are separated. JSON: JSON objects follow each other, with or
/// without white space between; an array is not split. DELIMITED: by delimiter. JSON when not set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum SubRecordType {
    /// JSON objects follow each other, with or without white space between. An array is not split.
    #[default]
    Json,
    /// The text in `delimiter` separates the records.
    Delimited,
}

/// Transforms records. Set exactly one.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "[has(self.lambda), has(self.webhook), has(self.vrl), \
        has(self.jq)].exists_one(set, set)",
    "message": "set exactly one transform: lambda, webhook, vrl or jq"
}]))]
pub struct Transform {
    /// A function that is called by the AWS Lambda API.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lambda: Option<LambdaTransform>,

    /// An HTTP service with the request and response format of a Firehose transformation Lambda.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub webhook: Option<WebhookTransform>,

    /// Not implemented: a delivery stream with Vector Remap Language does not run. Use `jq`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub vrl: Option<Program>,

    /// A jq program that runs in the pod. Each of its results becomes a record.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub jq: Option<Program>,
}

/// A function that is called by the AWS Lambda API.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct LambdaTransform {
    /// The ARN or the name of the function.
    #[schemars(length(min = 1, max = 512))]
    pub function_arn: String,

    /// The URL of the Lambda API, for servers other than AWS. AWS's when not set.
    #[schemars(length(max = 1000), extend("pattern" = "^https?://"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<String>,

    /// The access key for the calls. The pod's own identity when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credentials: Option<AwsCredentials>,

    /// The maximum size of the records in a call, in MiB. 1 when not set, 0.25 for splunk,
    /// 0.25 for snowflake.
    #[schemars(range(min = 0.2, max = 3.0))]
    #[serde(rename = "bufferingSizeMiB", skip_serializing_if = "Option::is_none")]
    pub buffering_size_mib: Option<f64>,

    /// How long a call waits for more records, in seconds. 60 when not set,
    /// 30 for snowflake.
    #[schemars(range(min = 0, max = 900))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub interval_seconds: Option<u32>,

    /// The number of retries of a failed call. 3 when not set.
    #[schemars(range(min = 0, max = 300))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retries: Option<u32>,
}

/// An HTTP service with the request and response format of a Firehose transformation Lambda.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct WebhookTransform {
    /// The URL of the service.
    #[schemars(length(max = 1000), extend("pattern" = "^https?://"))]
    pub url: String,

    /// The Secret entry with the bearer token for the requests. None when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub token_ref: Option<SecretRef>,

    /// How the server's certificate is verified.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tls: Option<ClientTls>,

    /// The maximum size of the records in a call, in MiB. 1 when not set.
    #[schemars(range(min = 0.2, max = 3.0))]
    #[serde(rename = "bufferingSizeMiB", skip_serializing_if = "Option::is_none")]
    pub buffering_size_mib: Option<f64>,

    /// How long a call waits for more records, in seconds. 60 when not set.
    #[schemars(range(min = 0, max = 900))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub interval_seconds: Option<u32>,

    /// The time limit for a response, in seconds. 300 when not set.
    #[schemars(range(min = 1, max = 300))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeout_seconds: Option<u32>,

    /// The number of retries of a failed call. 3 when not set.
    #[schemars(range(min = 0, max = 300))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retries: Option<u32>,
}

/// A program that runs in the pod.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Program {
    /// The source text of the program.
    #[schemars(length(min = 1, max = 65536))]
    pub program: String,
}

/// The extraction of partition keys from JSON records.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct MetadataExtraction {
    /// A jq program that returns an object with the partition keys, as in {customer: .customer_id}.
    /// A prefix refers to this key as !{partitionKeyFromQuery:customer}.
    #[schemars(length(min = 1, max = 5120))]
    pub query: String,

    /// The language of the query. JQ-1.6 when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub engine: Option<JsonParsingEngine>,
}

/// The language of the query. JQ-1.6 when not set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum JsonParsingEngine {
    /// jq, version 1.6.
    #[serde(rename = "JQ-1.6")]
    #[default]
    Jq16,
}
