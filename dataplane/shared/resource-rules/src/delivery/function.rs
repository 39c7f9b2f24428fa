//! The settings of a function that a stream triggers.

use std::time::Duration;

use resources::delivery_stream::FunctionDestination;

use super::processing::TransformFunction;
use super::seconds;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FunctionSettings {
    pub function: TransformFunction,
    pub is_enabled: bool,
    pub timeout: Duration,
    pub concurrent_calls_max: Option<u32>,
    pub filters: Vec<String>,
    pub deaggregates: bool,
    pub failure_stream: Option<String>,
    pub rules: BatchRules,
}

/// How batches are formed, retried and discarded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BatchRules {
    pub batch_size: u32,
    pub batching_window: Duration,
    pub parallelization_factor: u32,
    pub retry_attempts_max: Option<u32>,
    pub record_age_max: Option<Duration>,
    pub bisects: bool,
    pub reports_item_failures: bool,
    pub tumbling_window: Option<Duration>,
}

impl FunctionSettings {
    pub(super) fn of(spec: &FunctionDestination) -> Option<FunctionSettings> {
        let function = match (spec.url.clone(), spec.function_arn.clone()) {
            (Some(url), None) => TransformFunction::Webhook {
                url,
                bearer_token: spec.token_ref.clone(),
                tls: spec.tls.as_ref().into(),
            },
            (None, Some(arn)) => TransformFunction::Lambda {
                arn,
                endpoint: spec.endpoint.clone(),
                credentials: spec.credentials.clone(),
            },
            _ => return None,
        };
        Some(FunctionSettings {
            function,
            is_enabled: spec.enabled.unwrap_or(true),
            timeout: seconds(spec.timeout_seconds, 930),
            concurrent_calls_max: spec.concurrent_calls_max,
            filters: spec.filters.clone(),
            deaggregates: spec.deaggregate.unwrap_or(false),
            failure_stream: spec.failure_stream.clone(),
            rules: spec.into(),
        })
    }
}

impl From<&FunctionDestination> for BatchRules {
    fn from(spec: &FunctionDestination) -> BatchRules {
        let unless_zero = |given| Some(seconds(given, 0)).filter(|time| !time.is_zero());
        BatchRules {
            batch_size: spec.batch_size.unwrap_or(100),
            batching_window: seconds(spec.batching_window_seconds, 0),
            parallelization_factor: spec.parallelization_factor.unwrap_or(1),
            retry_attempts_max: spec.retry_attempts_max,
            record_age_max: unless_zero(spec.record_age_seconds_max),
            bisects: spec.bisect_batch_on_error.unwrap_or(false),
            reports_item_failures: spec.report_batch_item_failures.unwrap_or(false),
            tumbling_window: unless_zero(spec.tumbling_window_seconds),
        }
    }
}

/// The whole ARN of a function that is given as in Lambda's `FunctionName`: by its name, or by the end of its ARN.
#[must_use]
pub fn function_arn(given: &str, region: &str, account: &str) -> String {
    let (start, name) = match given.split_once(":function:") {
        Some(parts) => parts,
        None => (account, given.strip_prefix("function:").unwrap_or(given)),
    };
    match start.split(':').count() {
        1 => format!("arn:aws:lambda:{region}:{start}:function:{name}"),
        2 => format!("arn:aws:lambda:{start}:function:{name}"),
        _ => given.to_owned(),
    }
}
