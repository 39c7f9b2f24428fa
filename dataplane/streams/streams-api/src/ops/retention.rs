//! Shared by the two operations on the retention period.

use aws_protocol::ApiError;
use aws_protocol::validate::Violations;
use aws_service::invalid_argument;
use catalog::Stream;
use model::StreamName;
use model::limits::RETENTION_HOURS_MIN;
use serde::Deserialize;

use crate::service::StreamsService;
use crate::stream_ref::StreamRef;
use crate::target::{Call, StreamTarget};

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Request {
    stream_name: Option<String>,
    #[serde(rename = "StreamARN")]
    stream_arn: Option<String>,
    retention_period_hours: Option<i64>,
}

/// Checks the request of both operations. Returns the stream and the period in hours.
pub(crate) fn check(call: &Call<'_>) -> Result<(StreamTarget, u32), ApiError> {
    let mut checks = Violations::new();
    let Request { stream_name, stream_arn, retention_period_hours } = call.decode()?;
    let named = StreamRef::check(&mut checks, stream_name.as_deref(), stream_arn.as_deref());
    checks.required("retentionPeriodHours", retention_period_hours);
    checks.finish()?;
    let hours = retention_period_hours.unwrap_or_default();
    let hours = u32::try_from(hours.max(0)).unwrap_or(u32::MAX);
    Ok((StreamTarget::new(call, named.resolve()?), hours))
}

/// Sets the period, if `check_change` accepts the change.
pub(super) async fn set(
    service: &StreamsService,
    name: &StreamName,
    hours: u32,
    check_change: impl Fn(&Stream) -> Result<(), ApiError>,
) -> Result<(), ApiError> {
    service
        .change_active(name, |stream| {
            if hours < RETENTION_HOURS_MIN {
                return Err(invalid_argument(format!(
                    "Minimum allowed retention period is {RETENTION_HOURS_MIN} hours. Requested retention period ({hours} hours) is too short."
                )));
            }
            check_change(stream)?;
            let is_new = stream.settings.retention_hours != hours;
            stream.settings.retention_hours = hours;
            Ok(is_new)
        })
        .await?;
    Ok(())
}
