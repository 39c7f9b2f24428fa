//! A function as the destination of a delivery stream.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::pods::{AwsCredentials, ClientTls, SecretRef};

/// Calls of a function with the records of a Stream, as by an event source mapping of AWS Lambda.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "has(self.url) != has(self.functionArn)",
    "message": "set exactly one of url and functionArn"
}]))]
pub struct FunctionDestination {
    /// The URL that gets each event by POST. For AWS's base images, it is
    /// http://HOST:8080/2015-03-31/functions/function/invocations.
    #[schemars(length(max = 1000), extend("pattern" = "^https?://"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,

    /// The Secret entry with the bearer token for url. None when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub token_ref: Option<SecretRef>,

    /// How the certificate of url is verified.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tls: Option<ClientTls>,

    /// Instead of url: the ARN or the name of a function in the bindings, or else in AWS Lambda.
    #[schemars(length(min = 1, max = 512))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub function_arn: Option<String>,

    /// The URL of the Lambda API for functionArn. AWS's when not set.
    #[schemars(length(max = 1000), extend("pattern" = "^https?://"))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<String>,

    /// The access key for functionArn. The pod's own identity when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub credentials: Option<AwsCredentials>,

    /// False to pause the calls. The position in the Stream is kept. true when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub enabled: Option<bool>,

    /// The maximum number of records in a call. 100 when not set.
    #[schemars(range(min = 1, max = 10000))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub batch_size: Option<u32>,

    /// How long a batch waits for more records, in seconds. 0 when not set.
    #[schemars(range(min = 0, max = 300))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub batching_window_seconds: Option<u32>,

    /// The number of concurrent calls for each shard. The records of a partition key stay in
    /// order. 1 when not set.
    #[schemars(range(min = 1, max = 10))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub parallelization_factor: Option<u32>,

    /// The maximum number of concurrent calls from one pod. Without this field, the emulator in
    /// AWS's base images gets one call at a time, and other servers have no limit.
    #[schemars(range(min = 1, max = 10000))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub concurrent_calls_max: Option<u32>,

    /// The time limit for a response, in seconds. Keep it above the function's own limit. 930 when
    /// not set.
    #[schemars(range(min = 1, max = 3600))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeout_seconds: Option<u32>,

    /// The number of retries after which a failing batch is discarded. No limit when not set.
    #[schemars(range(min = 0, max = 10000))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retry_attempts_max: Option<u32>,

    /// The age at which a record is discarded, in seconds. No limit when not set.
    #[schemars(range(min = 1, max = 604800))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub record_age_seconds_max: Option<u32>,

    /// True to split a failing batch in two, until the failing record is alone. false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bisect_batch_on_error: Option<bool>,

    /// True if the function names failed records in batchItemFailures. false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub report_batch_item_failures: Option<bool>,

    /// The length of the windows in which each call gets the state that the call before it has
    /// returned, in seconds; 0 means no windows. 0 when not set.
    #[schemars(range(min = 0, max = 900))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tumbling_window_seconds: Option<u32>,

    /// Patterns of EventBridge, as in '{"data": {"kind": ["purchase"]}}'. The function gets the
    /// records that match any of them. All records when not set.
    #[schemars(length(max = 10), inner(length(max = 4096)))]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub filters: Vec<String>,

    /// True to unpack records of the Kinesis Producer Library, as Lambda does for a consumer with
    /// enhanced fan-out. false when not set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deaggregate: Option<bool>,

    /// The name of a Stream that gets a record for each discarded batch, instead of backup.
    #[schemars(length(min = 1, max = 128))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failure_stream: Option<String>,
}
