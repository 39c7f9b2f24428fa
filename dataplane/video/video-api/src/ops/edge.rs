//! The operations for AWS's edge agents. Leat has none, because it runs beside the cameras itself.

use std::sync::Arc;

use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Body, Permission, ResourceTarget};
use resource_catalog::VideoStream;
use serde_json::{Value, json};

use crate::service::VideoService;
use crate::target::{Call, VIDEO_STREAMS};

/// DescribeEdgeConfiguration and DeleteEdgeConfiguration.
pub(crate) mod missing_edge_configuration {
    pub(crate) use super::super::describe_stream::{PERMISSION, check};
    use super::*;

    pub(crate) async fn run(
        _: &VideoService,
        stream: Arc<VideoStream>,
        (): (),
    ) -> Result<Body<Value>, ApiError> {
        let message = format!("The stream {} has no edge configuration.", stream.name);
        Err(ApiError::new(ErrorCode::StreamEdgeConfigurationNotFoundException, message))
    }
}

pub(crate) mod start_edge_configuration_update {
    pub(crate) use super::super::describe_stream::{PERMISSION, check};
    use super::*;

    pub(crate) async fn run(
        _: &VideoService,
        _: Arc<VideoStream>,
        (): (),
    ) -> Result<Body<Value>, ApiError> {
        let message =
            "Leat has no edge agents. To record a camera, set spec.ingest of the VideoStream.";
        Err(ApiError::new(ErrorCode::UnsupportedOperationException, message))
    }
}

pub(crate) mod list_edge_agent_configurations {
    use super::*;

    pub(crate) const PERMISSION: Permission = Permission::new("list");

    pub(crate) fn check(_: &Call<'_>) -> Result<(ResourceTarget<()>, ()), ApiError> {
        Ok((VIDEO_STREAMS.all(), ()))
    }

    pub(crate) async fn run(_: &VideoService, (): (), (): ()) -> Result<Body<Value>, ApiError> {
        Ok(Body(json!({"EdgeConfigs": []})))
    }
}
