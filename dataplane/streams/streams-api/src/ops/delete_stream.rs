//! DeleteStream. Unlike AWS, it waits up to ten seconds for the deletion to finish.

use std::sync::Arc;

use aws_protocol::validate::Violations;
use aws_protocol::{ApiError, ErrorCode};
use aws_service::Permission;
use catalog::{Phase, Stream};
use serde::Deserialize;

use crate::service::StreamsService;
use crate::stream_ref::StreamRef;
use crate::target::{Call, StreamTarget};

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    stream_name: Option<String>,
    #[serde(rename = "StreamARN")]
    stream_arn: Option<String>,
    enforce_consumer_deletion: Option<bool>,
}

pub(crate) const PERMISSION: Permission = Permission::new("delete");

pub(crate) fn check(call: &Call<'_>) -> Result<(StreamTarget, bool), ApiError> {
    let mut checks = Violations::new();
    let Request { stream_name, stream_arn, enforce_consumer_deletion } = call.decode()?;
    let stream = StreamRef::check(&mut checks, stream_name.as_deref(), stream_arn.as_deref());
    checks.finish()?;
    let target = StreamTarget::new(call, stream.resolve()?);
    Ok((target, enforce_consumer_deletion.unwrap_or_default()))
}

pub(crate) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    deletes_consumers: bool,
) -> Result<(), ApiError> {
    let name = &stream.name;
    let identity = service.identity();
    service
        .change(name, |stream| {
            if !stream.consumers.is_empty() && !deletes_consumers {
                return Err(ApiError::new(
                    ErrorCode::ResourceInUseException,
                    format!(
                        "Stream {} under account {} has {} registered consumers: deregister them, or set EnforceConsumerDeletion.",
                        stream.name,
                        identity.account,
                        stream.consumers.len()
                    ),
                ));
            }
            let is_new = stream.phase != Phase::Deleting;
            stream.phase = Phase::Deleting;
            Ok(is_new)
        })
        .await?;
    service.wait_until_applied(name).await;
    service.options.metrics.remove_stream(name);
    Ok(())
}
