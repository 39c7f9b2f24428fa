//! UpdateShardCount. The reconciler makes all necessary splits and merges.

use std::sync::Arc;

use aws_protocol::validate::Violations;
use aws_protocol::{ApiError, ErrorCode};
use aws_service::{Body, Permission, invalid_argument};
use catalog::{Phase, RecordLimits, Stream};
use model::{Boundaries, limits};
use serde::{Deserialize, Serialize};

use crate::mode::check_provisioned;
use crate::service::StreamsService;
use crate::stream_ref::StreamRef;
use crate::target::{Call, StreamTarget};

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    stream_name: Option<String>,
    #[serde(rename = "StreamARN")]
    stream_arn: Option<String>,
    target_shard_count: Option<i64>,
    scaling_type: Option<String>,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    stream_name: String,
    current_shard_count: usize,
    target_shard_count: u32,
    #[serde(rename = "StreamARN")]
    stream_arn: String,
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(call: &Call<'_>) -> Result<(StreamTarget, (Boundaries, u32)), ApiError> {
    let mut checks = Violations::new();
    let request: Request = call.decode()?;
    let Request { stream_name, stream_arn, .. } = &request;
    let named = StreamRef::check(&mut checks, stream_name.as_deref(), stream_arn.as_deref());
    checks.required("targetShardCount", request.target_shard_count);
    checks.range("targetShardCount", request.target_shard_count, 1..=i64::MAX);
    let scaling = checks.required("scalingType", request.scaling_type.as_deref());
    checks.one_of("scalingType", scaling, &[("UNIFORM_SCALING", ())]);
    checks.finish()?;

    let name = named.resolve()?;
    let target = request.target_shard_count.and_then(|count| u32::try_from(count).ok());
    let desired = target.and_then(|count| Boundaries::uniform(count).ok().zip(Some(count)));
    Ok((StreamTarget::new(call, name), desired.ok_or_else(too_many)?))
}

pub(crate) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    (desired, target): (Boundaries, u32),
) -> Result<Body<Output>, ApiError> {
    let name = &stream.name;
    service
        .change_active(name, |stream| {
            check_provisioned(stream, "UpdateShardCount")?;
            let current = stream.shards.owners().len();
            if stream.settings.limits == RecordLimits::Aws {
                check_step(current, target as usize)?;
            }
            if stream.desired == desired {
                return Ok(false);
            }
            stream.desired = desired.clone();
            stream.phase = Phase::Updating;
            Ok(true)
        })
        .await?;
    service.wait_until_applied(name).await;
    Ok(Body(Output {
        stream_arn: service.arn(name),
        stream_name: name.to_string(),
        current_shard_count: stream.shards.owners().len(),
        target_shard_count: target,
    }))
}

/// AWS changes the number of shards to at most double and at least half, rounded down.
fn check_step(current: usize, target: usize) -> Result<(), ApiError> {
    let excess = if current * 2 < target {
        "up over double"
    } else if target < current / 2 {
        "down below half"
    } else {
        return Ok(());
    };
    Err(invalid_argument(format!(
        "UpdateShardCount cannot scale {excess} your current open shard count. Current open shard count: {current} Target shard count: {target}"
    )))
}

fn too_many() -> ApiError {
    ApiError::new(
        ErrorCode::LimitExceededException,
        format!("A stream has at most {} shards.", limits::SHARDS_MAX),
    )
}
