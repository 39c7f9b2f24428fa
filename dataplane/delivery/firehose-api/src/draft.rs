//! Helpers to write the members of a request to a delivery stream, and to describe a delivery stream.

use std::time::Duration;

use aws_protocol::ApiError;
use aws_protocol::shapes::{Anything, Within, shapes};
use aws_service::Identity;
use resource_catalog::DeliveryStream;
use resource_rules::delivery::retry_duration;
use resources::delivery_stream::DeliveryStreamSpec;
use resources::pods::SecretRef;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::errors::invalid_argument;
use crate::texts::{LOG_GROUP, LOG_STREAM};

/// A delivery stream that a request creates or changes. Members that the request omits stay as they are, and so do
/// settings that the AWS API does not have.
pub(crate) struct Draft<'a> {
    pub(crate) stream: &'a mut DeliveryStream,
    pub(crate) identity: &'a Identity,
    /// The destination's member in CreateDeliveryStream.
    pub(crate) base: &'static str,
    /// The description of the destination that the request changes; null for a new one.
    pub(crate) before: Value,
    /// The members of the destination in the request.
    pub(crate) given: Value,
    /// The keys of the secrets in the request.
    pub(crate) given_secrets: Vec<String>,
}

/// A delivery stream for which a description is built.
#[derive(Clone, Copy)]
pub(crate) struct DescribedStream<'a> {
    pub(crate) stream: &'a DeliveryStream,
    pub(crate) identity: &'a Identity,
    /// The destination's member in CreateDeliveryStream.
    pub(crate) base: &'static str,
}

impl Draft<'_> {
    pub(crate) fn spec(&mut self) -> &mut DeliveryStreamSpec {
        &mut self.stream.spec
    }

    /// A member of the destination before the request.
    pub(crate) fn before<T: DeserializeOwned>(&self, member: &str) -> Option<T> {
        T::deserialize(self.before.get(member)?).ok()
    }

    /// Replaces a member of the request that was merged with the one before it.
    pub(crate) fn set_merged(&mut self, member: &str, merged: &impl Serialize) {
        self.given[member] = json!(merged);
    }

    /// Stores a member that Leat does not use, such as an IAM role, so that DescribeDeliveryStream returns it. Does
    /// nothing without a value.
    pub(crate) fn set_aws_only(&mut self, member: &str, given: Option<&impl Serialize>) {
        let value = given.and_then(|given| serde_json::to_string(given).ok());
        if let Some(value) = value {
            self.stream.aws_only.insert(format!("{}.{member}", self.base), value);
        }
    }

    /// Removes a member that [`set_aws_only`](Self::set_aws_only) stored.
    pub(crate) fn remove_aws_only(&mut self, member: &str) {
        self.stream.aws_only.remove(&format!("{}.{member}", self.base));
    }

    /// Removes a member that [`set_aws_only`](Self::set_aws_only) stored, and returns it.
    pub(crate) fn take_aws_only<T: DeserializeOwned>(&mut self, member: &str) -> Option<T> {
        let value = self.stream.aws_only.remove(&format!("{}.{member}", self.base))?;
        serde_json::from_str(&value).ok()
    }

    /// Stores a secret from the request in the delivery stream's own Secret.
    pub(crate) fn set_secret(&mut self, key: &str, secret: &str) -> SecretRef {
        self.given_secrets.push(key.to_owned());
        self.stream.secrets.insert(key.to_owned(), secret.to_owned());
        SecretRef::new(DeliveryStream::secret_name(&self.stream.name), key)
    }
}

impl DescribedStream<'_> {
    pub(crate) fn spec(&self) -> &DeliveryStreamSpec {
        &self.stream.spec
    }

    /// A secret that a request gave; `None` for one in an existing Secret.
    pub(crate) fn secret(&self, of: &SecretRef) -> Option<String> {
        let own = DeliveryStream::secret_name(&self.stream.name);
        self.stream.secrets.get(&of.key).filter(|_| of.name == own).cloned()
    }

    /// A member that [`Draft::set_aws_only`] stored.
    pub(crate) fn aws_only<T: DeserializeOwned>(&self, member: &str) -> Option<T> {
        let value = self.stream.aws_only.get(&format!("{}.{member}", self.base))?;
        serde_json::from_str(value).ok()
    }
}

/// Sets `target` if the request has a value.
pub(crate) fn set<T: Clone>(target: &mut T, given: Option<&T>) {
    if let Some(given) = given {
        target.clone_from(given);
    }
}

/// Sets `target` if the request has a value. An empty text clears it.
pub(crate) fn set_text(target: &mut Option<String>, given: Option<&String>) {
    if let Some(given) = given {
        *target = Some(given.clone()).filter(|text| !text.is_empty());
    }
}

/// Sets `target` to the enum value with this AWS name, if the request has one.
pub(crate) fn set_enum<T: DeserializeOwned>(
    target: &mut Option<T>,
    given: Option<&String>,
) -> Result<(), ApiError> {
    if let Some(name) = given {
        *target = Some(parse_enum(name)?);
    }
    Ok(())
}

fn parse_enum<T: DeserializeOwned>(name: &str) -> Result<T, ApiError> {
    serde_json::from_value(Value::from(name))
        .map_err(|_| invalid_argument(format!("{name} is not supported.")))
}

/// The AWS name of an enum value.
pub(crate) fn enum_name(value: &impl Serialize) -> Option<String> {
    match serde_json::to_value(value) {
        Ok(Value::String(name)) => Some(name),
        _ => None,
    }
}

pub(crate) fn whole_seconds(duration: Duration) -> i64 {
    i64::try_from(duration.as_secs()).unwrap_or(i64::MAX)
}

/// Converts a number whose range has been checked.
pub(crate) fn saturating_u32(number: i64) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}

shapes! {
    /// The time after which Leat stops retrying a failed delivery.
    RetryOptions {
        DurationInSeconds: i64, Never, Within(0..=7200);
    }

    /// CloudWatch log groups, which Leat stores and does not use: it logs errors itself.
    CloudWatchLoggingOptions {
        Enabled: bool, Never, Anything;
        LogGroupName: String, Never, LOG_GROUP;
        LogStreamName: String, Never, LOG_STREAM;
    }
}

impl RetryOptions {
    pub(crate) fn apply(given: Option<&RetryOptions>, draft: &mut Draft<'_>) {
        if let Some(seconds) = given.and_then(|given| given.DurationInSeconds) {
            draft.spec().retry_duration_seconds = Some(saturating_u32(seconds));
        }
    }

    pub(crate) fn describe(described: &DescribedStream<'_>) -> Option<RetryOptions> {
        let seconds = whole_seconds(retry_duration(described.spec()));
        Some(RetryOptions { DurationInSeconds: Some(seconds) })
    }
}

impl CloudWatchLoggingOptions {
    pub(crate) fn apply(
        given: Option<&CloudWatchLoggingOptions>,
        member: &str,
        draft: &mut Draft<'_>,
    ) -> Result<(), ApiError> {
        let Some(options) = given else { return Ok(()) };
        let is_named = options.LogGroupName.is_some() && options.LogStreamName.is_some();
        if options.Enabled == Some(true) && !is_named {
            return Err(invalid_argument(
                "LogGroupName and LogStreamName are required when CloudWatch logging is enabled.",
            ));
        }
        draft.set_aws_only(member, Some(options));
        Ok(())
    }

    pub(crate) fn describe(
        described: &DescribedStream<'_>,
        member: &str,
    ) -> Option<CloudWatchLoggingOptions> {
        let off = || CloudWatchLoggingOptions { Enabled: Some(false), ..Default::default() };
        Some(described.aws_only(member).unwrap_or_else(off))
    }
}
