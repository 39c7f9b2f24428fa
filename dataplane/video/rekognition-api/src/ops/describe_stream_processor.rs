//! DescribeStreamProcessor.

use aws_protocol::ApiError;
use aws_service::{Body, Permission, ResourceType};
use serde_json::{Value, json};

use crate::processors::{PROCESSORS, Processor, ProcessorTarget, processor_target};
use crate::service::{Call, RekognitionService};

pub(super) const PERMISSION: Permission = Permission::new("get");

pub(super) fn check(call: &Call<'_>) -> Result<(ProcessorTarget, ()), ApiError> {
    Ok((processor_target(call)?, ()))
}

pub(super) async fn run(
    service: &RekognitionService,
    processor: Processor,
    (): (),
) -> Result<Body<Value>, ApiError> {
    let ((status, error), identity) = (processor.status(service), service.identity());
    let Processor { stream, detector, settings } = processor;
    let (faces, output) = (detector.faces.unwrap_or_default(), detector.stream.unwrap_or_default());
    let created = settings.created_milliseconds.unwrap_or(stream.created.0) as f64 / 1000.0;
    let mut description = json!({
        "Name": settings.name,
        "StreamProcessorArn": PROCESSORS.arn(identity, &settings.name),
        "Status": status,
        "CreationTimestamp": created,
        "LastUpdateTimestamp": created,
        "Input": {"KinesisVideoStream": {"Arn": identity.arn("kinesisvideo", stream.arn_resource())}},
        "Output": {"KinesisDataStream": {"Arn": ResourceType::STREAM.arn(identity, output.name)}},
        "Settings": {"FaceSearch": {"CollectionId": faces.collection, "FaceMatchThreshold": faces.threshold()}},
    });
    let optional = [
        ("RoleArn", settings.role_arn.map(Value::from)),
        ("StatusMessage", error.map(Value::from)),
        ("DataSharingPreference", settings.data_sharing_opt_in.map(|it| json!({"OptIn": it}))),
    ];
    for (member, value) in optional {
        value.into_iter().for_each(|value| description[member] = value);
    }
    Ok(Body(description))
}
