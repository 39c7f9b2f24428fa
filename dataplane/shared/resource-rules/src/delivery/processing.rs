//! The processing of records before delivery.

use std::time::Duration;

use base64_simd::STANDARD;
use resources::delivery_stream::{
    Deaggregation, DeliveryStreamSpec, Destination, LambdaTransform, Processing, SubRecordType,
    Transform, WebhookTransform,
};
use resources::pods::{AwsCredentials, SecretRef};

use super::bucket::TlsSettings;
use super::seconds;

/// The processing steps, in their order.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ProcessingSettings {
    /// True if records are compressed with gzip.
    pub decompression: bool,
    /// True to extract the log events from records of a CloudWatch Logs subscription.
    pub cloud_watch_log_extraction: bool,
    pub deaggregation: Option<Deaggregator>,
    pub transform: Option<TransformSettings>,
    /// A jq program that returns an object with partition keys.
    pub partition_keys_query: Option<String>,
    /// Appended to each record.
    pub delimiter: String,
}

/// How one record is split into several.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Deaggregator {
    /// After each JSON object.
    Json,
    /// At this delimiter.
    Delimiter(Vec<u8>),
}

#[derive(Clone, Debug, PartialEq)]
pub enum TransformSettings {
    /// A jq program that runs in the pod.
    Jq(String),
    /// A VRL program. This version does not support them.
    Vrl,
    /// Calls of an external function.
    Calls(Box<TransformCalls>),
}

#[derive(Clone, Debug, PartialEq)]
pub struct TransformCalls {
    pub function: TransformFunction,
    pub call_size_mib: f64,
    /// How long a call waits for more records.
    pub interval: Duration,
    /// The time limit of a call.
    pub timeout: Duration,
    pub retries: u32,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TransformFunction {
    /// A function that is called by the AWS Lambda API.
    Lambda {
        arn: String,
        /// If `None`: the endpoint in `AWS_ENDPOINT_URL_LAMBDA` or `AWS_ENDPOINT_URL`, or AWS's.
        endpoint: Option<String>,
        credentials: Option<AwsCredentials>,
    },
    Webhook {
        url: String,
        bearer_token: Option<SecretRef>,
        tls: TlsSettings,
    },
}

impl ProcessingSettings {
    /// The processing of a spec; `None` if it lacks a required choice.
    #[must_use]
    pub fn of(of: &DeliveryStreamSpec) -> Option<ProcessingSettings> {
        let Some(processing) = &of.processing else { return Some(ProcessingSettings::default()) };
        let Processing {
            decompression,
            cloud_watch_log_extraction,
            deaggregation,
            transform,
            metadata_extraction,
            append_delimiter,
        } = processing;
        Some(ProcessingSettings {
            decompression: decompression.is_some(),
            cloud_watch_log_extraction: cloud_watch_log_extraction.unwrap_or(false),
            deaggregation: match deaggregation {
                Some(deaggregation) => Some(Deaggregator::of(deaggregation)?),
                None => None,
            },
            transform: match transform {
                Some(transform) => Some(TransformSettings::of(transform, &of.destination)?),
                None => None,
            },
            partition_keys_query: metadata_extraction.as_ref().map(|it| it.query.clone()),
            delimiter: append_delimiter.clone().unwrap_or_default(),
        })
    }

    /// Only a transformation; `None` if it lacks a required choice.
    #[must_use]
    pub fn of_transform(transform: &Transform) -> Option<ProcessingSettings> {
        let transform = TransformSettings::of(transform, &Destination::default())?;
        Some(ProcessingSettings { transform: Some(transform), ..ProcessingSettings::default() })
    }

    /// True if the same input always has the same result. An external function can return different
    /// results.
    #[must_use]
    pub fn is_repeatable(&self) -> bool {
        !matches!(self.transform, Some(TransformSettings::Calls(_)))
    }
}

impl Deaggregator {
    fn of(deaggregation: &Deaggregation) -> Option<Deaggregator> {
        let Deaggregation { sub_record_type, delimiter } = deaggregation;
        match sub_record_type.unwrap_or_default() {
            SubRecordType::Json => Some(Deaggregator::Json),
            SubRecordType::Delimited => {
                let delimiter = STANDARD.decode_to_vec(delimiter.as_ref()?).ok()?;
                Some(Deaggregator::Delimiter(delimiter))
            }
        }
    }
}

impl TransformSettings {
    fn of(transform: &Transform, destination: &Destination) -> Option<TransformSettings> {
        let Transform { lambda, webhook, vrl, jq } = transform;
        let calls = match (lambda, webhook, vrl, jq) {
            (Some(lambda), None, None, None) => TransformCalls::to_lambda(lambda, destination),
            (None, Some(webhook), None, None) => webhook.into(),
            (None, None, Some(_), None) => return Some(TransformSettings::Vrl),
            (None, None, None, Some(jq)) => {
                return Some(TransformSettings::Jq(jq.program.clone()));
            }
            _ => return None,
        };
        Some(TransformSettings::Calls(Box::new(calls)))
    }
}

const CALL_SECONDS_MAX: u32 = 300;
const CALL_INTERVAL_SECONDS: u32 = 60;
const CALL_RETRIES: u32 = 3;

impl TransformCalls {
    /// The calls of a function for records on their way to `destination`.
    #[must_use]
    pub fn to_lambda(lambda: &LambdaTransform, destination: &Destination) -> TransformCalls {
        let (size_mib, interval_seconds) = match destination {
            Destination { splunk: Some(_), .. } => (0.25, CALL_INTERVAL_SECONDS),
            Destination { snowflake: Some(_), .. } => (0.25, 30),
            _ => (1.0, CALL_INTERVAL_SECONDS),
        };
        TransformCalls {
            function: TransformFunction::Lambda {
                arn: lambda.function_arn.clone(),
                endpoint: lambda.endpoint.clone(),
                credentials: lambda.credentials.clone(),
            },
            call_size_mib: lambda.buffering_size_mib.unwrap_or(size_mib),
            interval: seconds(lambda.interval_seconds, interval_seconds),
            timeout: seconds(None, CALL_SECONDS_MAX),
            retries: lambda.retries.unwrap_or(CALL_RETRIES),
        }
    }
}

impl From<&WebhookTransform> for TransformCalls {
    fn from(webhook: &WebhookTransform) -> TransformCalls {
        TransformCalls {
            function: TransformFunction::Webhook {
                url: webhook.url.clone(),
                bearer_token: webhook.token_ref.clone(),
                tls: webhook.tls.as_ref().into(),
            },
            call_size_mib: webhook.buffering_size_mib.unwrap_or(1.0),
            interval: seconds(webhook.interval_seconds, CALL_INTERVAL_SECONDS),
            timeout: seconds(webhook.timeout_seconds, CALL_SECONDS_MAX),
            retries: webhook.retries.unwrap_or(CALL_RETRIES),
        }
    }
}

#[cfg(test)]
mod tests {
    use resources::delivery_stream::SplunkDestination;

    use super::*;

    #[test]
    fn a_call_for_splunk_has_256_kib_by_default() {
        let lambda = LambdaTransform { function_arn: "f".into(), ..LambdaTransform::default() };
        let transform = Transform { lambda: Some(lambda), ..Transform::default() };
        let processing = Processing { transform: Some(transform), ..Processing::default() };
        let mut spec =
            DeliveryStreamSpec { processing: Some(processing), ..DeliveryStreamSpec::default() };
        let kib = |spec: &DeliveryStreamSpec| match ProcessingSettings::of(spec)?.transform? {
            TransformSettings::Calls(calls) => Some(calls.call_size_mib * 1_024.0),
            TransformSettings::Jq(_) | TransformSettings::Vrl => None,
        };
        assert_eq!(kib(&spec), Some(1_024.0));
        spec.destination.splunk = Some(SplunkDestination::default());
        assert_eq!(kib(&spec), Some(256.0));
    }
}
