//! DescribeDeliveryStream. Descriptions never contain secrets.

use std::sync::Arc;

use aws_protocol::shapes::{Within, shapes};
use aws_protocol::{ApiError, Timestamp};
use aws_service::{Body, Identity, Permission};
use resource_catalog::DeliveryStream;
use serde::Serialize;
use serde_json::Value;

use super::checked_name;
use crate::destination::{self, ID};
use crate::draft::DescribedStream;
use crate::errors::status;
use crate::service::FirehoseService;
use crate::source::{SourceDescription, type_of};
use crate::sse::EncryptionDescription;
use crate::target::{Call, DeliveryStreamTarget, arn, stream_target};
use crate::texts::{DESTINATION_ID, NAME};

shapes! {
    Request {
        DeliveryStreamName: String, Always, NAME;
        // A delivery stream has one destination, so the limit has no effect.
        Limit: i64, Never, Within(1..=10_000);
        ExclusiveStartDestinationId: String, Never, DESTINATION_ID;
    }
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    delivery_stream_description: Description,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct Description {
    delivery_stream_name: String,
    #[serde(rename = "DeliveryStreamARN")]
    delivery_stream_arn: String,
    delivery_stream_status: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    failure_description: Option<FailureDescription>,
    delivery_stream_encryption_configuration: EncryptionDescription,
    delivery_stream_type: &'static str,
    version_id: String,
    create_timestamp: Timestamp,
    #[serde(skip_serializing_if = "Option::is_none")]
    last_update_timestamp: Option<Timestamp>,
    #[serde(skip_serializing_if = "Option::is_none")]
    source: Option<SourceDescription>,
    destinations: Vec<Value>,
    has_more_destinations: bool,
}

/// Why records are not delivered. AWS describes only failures to create a delivery stream here.
#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct FailureDescription {
    r#type: &'static str,
    details: String,
}

pub(crate) const PERMISSION: Permission = Permission::new("get");

pub(crate) fn check(call: &Call<'_>) -> Result<(DeliveryStreamTarget, Request), ApiError> {
    let request: Request = call.decode()?;
    let name = checked_name(&request, request.DeliveryStreamName.as_ref())?;
    Ok((stream_target(call, name), request))
}

pub(crate) async fn run(
    service: &FirehoseService,
    stream: Arc<DeliveryStream>,
    request: Request,
) -> Result<Body<Output>, ApiError> {
    let after = request.ExclusiveStartDestinationId.as_deref();
    let is_listed = after.is_none_or(|after| after < ID);
    let failure = (service.options.delivery_error)(&stream);
    let description = Description {
        failure_description: failure
            .map(|details| FailureDescription { r#type: "UNKNOWN_ERROR", details }),
        ..Description::of(&stream, service.identity(), is_listed)
    };
    Ok(Body(Output { delivery_stream_description: description }))
}

impl Description {
    fn of(stream: &DeliveryStream, identity: &Identity, is_listed: bool) -> Description {
        let destination = is_listed.then(|| destination::describe(stream, identity));
        Description {
            delivery_stream_name: stream.name.to_string(),
            delivery_stream_arn: arn(identity, &stream.name),
            delivery_stream_status: status(stream.phase),
            failure_description: None,
            delivery_stream_encryption_configuration: EncryptionDescription::of(stream, identity),
            delivery_stream_type: type_of(stream),
            version_id: stream.destination_version.to_string(),
            create_timestamp: Timestamp(stream.created),
            last_update_timestamp: stream.updated.map(Timestamp),
            source: SourceDescription::of(&DescribedStream { stream, identity, base: "" }),
            destinations: destination.into_iter().collect(),
            has_more_destinations: false,
        }
    }
}
