//! StopStreamProcessor.

use aws_protocol::ApiError;
use aws_service::{Body, Permission};
use serde_json::{Value, json};

pub(super) use super::describe_stream_processor::check;
use crate::processors::Processor;
use crate::service::RekognitionService;

pub(super) const PERMISSION: Permission = Permission::new("update");

pub(super) async fn run(
    service: &RekognitionService,
    processor: Processor,
    (): (),
) -> Result<Body<Value>, ApiError> {
    service.set_started(&processor, false).await.map(|()| Body(json!({})))
}
