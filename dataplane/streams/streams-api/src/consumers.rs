//! Shared by the operations on registered consumers.

use aws_protocol::validate::Violations;
use aws_protocol::{ApiError, Timestamp};
use aws_service::{Identity, invalid_argument};
use catalog::Consumer;
use model::{ConsumerName, StreamName};
use serde::{Deserialize, Serialize};

use crate::resource::{Arn, ConsumerId, consumer_arn};
use crate::stream_ref;
use crate::target::{Call, ConsumerTarget};

/// DescribeStreamConsumer and DeregisterStreamConsumer identify a consumer by its ARN, or by its name and the ARN of
/// its stream.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Request {
    #[serde(rename = "StreamARN")]
    stream_arn: Option<String>,
    consumer_name: Option<String>,
    #[serde(rename = "ConsumerARN")]
    consumer_arn: Option<String>,
}

/// Checks the request of both operations.
pub(crate) fn check(call: &Call<'_>) -> Result<(ConsumerTarget, ()), ApiError> {
    let request: Request = call.decode()?;
    let mut checks = Violations::new();
    let stream = Arn::check_stream(&mut checks, "streamARN", request.stream_arn.as_deref());
    let name = check_name(&mut checks, request.consumer_name.as_deref());
    let arn = Arn::check_consumer(&mut checks, "consumerARN", request.consumer_arn.as_deref());
    checks.finish()?;
    let id = match (arn, stream, name) {
        (Some(id), stream, name) => {
            let stream_differs = stream.is_some_and(|stream| stream != id.stream);
            if stream_differs || name.is_some_and(|name| name != id.name) {
                return Err(invalid_argument(
                    "ConsumerARN names another consumer than StreamARN and ConsumerName.",
                ));
            }
            id
        }
        (None, Some(stream), Some(name)) => {
            let found = call.service.options.catalog.get(&stream);
            let found = found.and_then(|stream| Some(stream.consumers.get(&name)?.created));
            let created_seconds = found.unwrap_or_default().as_seconds();
            ConsumerId { stream, name, created_seconds }
        }
        _ => {
            return Err(invalid_argument(
                "Either ConsumerARN, or both StreamARN and ConsumerName, must be specified.",
            ));
        }
    };
    Ok((ConsumerTarget::new(call.service, id), ()))
}

pub(crate) fn check_name(checks: &mut Violations, text: Option<&str>) -> Option<ConsumerName> {
    stream_ref::check_name(checks, "consumerName", text);
    text.and_then(|text| text.parse().ok())
}

/// AWS's `Consumer`.
#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct ConsumerShape {
    consumer_name: String,
    #[serde(rename = "ConsumerARN")]
    consumer_arn: String,
    /// Always `ACTIVE`, because a consumer can subscribe as soon as it is registered.
    consumer_status: &'static str,
    consumer_creation_timestamp: Timestamp,
}

impl ConsumerShape {
    pub(crate) fn of(
        stream: &StreamName,
        name: &ConsumerName,
        consumer: &Consumer,
        identity: &Identity,
    ) -> ConsumerShape {
        ConsumerShape {
            consumer_name: name.to_string(),
            consumer_arn: consumer_arn(identity, stream, name, consumer.created),
            consumer_status: "ACTIVE",
            consumer_creation_timestamp: Timestamp(consumer.created),
        }
    }
}
