//! EnableEnhancedMonitoring. It adds metrics of individual shards to `/metrics`.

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
    change(service, &stream, &requested, |before, requested| before | requested).await
}
