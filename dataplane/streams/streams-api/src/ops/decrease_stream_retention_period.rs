//! DecreaseStreamRetentionPeriod. Older records become unreadable at once.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{Permission, invalid_argument};
use catalog::Stream;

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
        if current < hours {
            return Err(invalid_argument(format!(
                "Requested retention period ({hours} hours) for stream {name} can not be longer than existing retention period ({current} hours). Use IncreaseRetentionPeriod API."
            )));
        }
        Ok(())
    })
    .await
}
