//! DisableEnhancedMonitoring. It removes the metrics of individual shards from `/metrics`.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_service::{Body, Permission};
use catalog::Stream;

pub(crate) use crate::monitoring::check;
use crate::monitoring::{Output, ShardMetrics, change};
use crate::service::StreamsService;

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    requested: ShardMetrics,
) -> Result<Body<Output>, ApiError> {
    change(service, &stream, &requested, |before, requested| before - requested).await
}
