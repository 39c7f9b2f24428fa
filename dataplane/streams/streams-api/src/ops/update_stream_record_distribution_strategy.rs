//! UpdateStreamRecordDistributionStrategy. With AUTO, records are distributed evenly over the shards and need no
//! partition key.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::validate::Violations;
use aws_service::Permission;
use catalog::{Distribution, Stream};
use serde::Deserialize;

use crate::mode::{check_distribution, check_on_demand};
use crate::service::StreamsService;
use crate::stream_ref::StreamRef;
use crate::target::{Call, StreamTarget};

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    #[serde(rename = "StreamARN")]
    stream_arn: Option<String>,
    record_distribution_strategy: Option<String>,
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(call: &Call<'_>) -> Result<(StreamTarget, Distribution), ApiError> {
    let mut checks = Violations::new();
    let request: Request = call.decode()?;
    checks.required("streamARN", request.stream_arn.as_deref());
    let named = StreamRef::check(&mut checks, None, request.stream_arn.as_deref());
    let text = request.record_distribution_strategy.as_deref();
    let text = checks.required("recordDistributionStrategy", text);
    let wanted = check_distribution(&mut checks, text);
    checks.finish()?;
    let target = StreamTarget::new(call, named.resolve()?);
    Ok((target, wanted.unwrap_or(Distribution::UserPartitionKey)))
}

pub(crate) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    wanted: Distribution,
) -> Result<(), ApiError> {
    service
        .change_active(&stream.name, |stream| {
            if wanted == Distribution::Auto {
                check_on_demand(&stream.settings, "RecordDistributionStrategy AUTO")?;
            }
            let is_new = stream.settings.distribution != wanted;
            stream.settings.distribution = wanted;
            Ok(is_new)
        })
        .await?;
    Ok(())
}
