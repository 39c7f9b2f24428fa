//! UpdateDataRetention.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::shapes::{OneOf, Within, shapes};
use aws_service::{Body, Permission, invalid_argument};
use resource_catalog::VideoStream;
use serde_json::{Value, json};

use super::{RETENTION_HOURS_MAX, check_request, check_version, reference};
use crate::service::VideoService;
use crate::target::{Call, VideoTarget};
use crate::texts::{ARN, NAME, VERSION};

const INCREASE: &str = "INCREASE_DATA_RETENTION";

shapes! {
    Request {
        StreamName: String, Never, NAME;
        StreamARN: String, Never, ARN;
        CurrentVersion: String, Always, VERSION;
        Operation: String, Always, OneOf(&[INCREASE, "DECREASE_DATA_RETENTION"]);
        DataRetentionChangeInHours: i64, Always, Within(1..=RETENTION_HOURS_MAX);
    }
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(call: &Call<'_>) -> Result<(VideoTarget, Request), ApiError> {
    let request: Request = call.decode()?;
    check_request(&request)?;
    Ok((reference(call, request.StreamName.as_ref(), request.StreamARN.as_ref())?, request))
}

pub(crate) async fn run(
    service: &VideoService,
    stream: Arc<VideoStream>,
    request: Request,
) -> Result<Body<Value>, ApiError> {
    let change = request.DataRetentionChangeInHours.unwrap_or(0);
    let change = if request.Operation.as_deref() == Some(INCREASE) { change } else { -change };
    let update = |stream: &mut VideoStream| {
        check_version(stream, request.CurrentVersion.as_ref())?;
        let hours = i64::from(stream.retention_hours()) + change;
        let valid = u32::try_from(hours).ok().filter(|_| hours <= RETENTION_HOURS_MAX);
        let invalid = || {
            invalid_argument(format!(
                "The data retention would be {hours} hours; it can be 0 to {RETENTION_HOURS_MAX}."
            ))
        };
        stream.spec.retention_hours = Some(valid.ok_or_else(invalid)?);
        Ok(true)
    };
    service.change(&stream.name, update).await?;
    Ok(Body(json!({})))
}
