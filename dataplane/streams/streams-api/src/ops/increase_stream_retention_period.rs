//! IncreaseStreamRetentionPeriod. Records that have already expired stay unreadable.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{Permission, invalid_argument};
use catalog::Stream;
use model::limits::RETENTION_HOURS_MAX;

use super::retention;
pub(crate) use super::retention::check;
use crate::service::StreamsService;

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    hours: u32,
) -> Result<(), ApiError> {
    retention::set(service, &stream.name, hours, |stream| {
        let (name, current) = (&stream.name, stream.settings.retention_hours);
        if hours < current {
            return Err(invalid_argument(format!(
                "Requested retention period ({hours} hours) for stream {name} can not be shorter than existing retention period ({current} hours). Use DecreaseRetentionPeriod API."
            )));
        }
        if RETENTION_HOURS_MAX < hours {
            return Err(invalid_argument(format!(
                "Maximum allowed retention period is {RETENTION_HOURS_MAX} hours. Requested retention period ({hours} hours) is too long."
            )));
        }
        Ok(())
    })
    .await
}
