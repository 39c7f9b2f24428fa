//! UpdateStreamWarmThroughput. It provides shards for this throughput in advance.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::validate::Violations;
use aws_service::{Body, Permission};
use catalog::Stream;
use serde::{Deserialize, Serialize};

use crate::account::check_committed;
use crate::mode::{WarmThroughput, check_on_demand, check_warm};
use crate::service::StreamsService;
use crate::stream_ref::StreamRef;
use crate::target::{Call, StreamTarget};

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    stream_name: Option<String>,
    #[serde(rename = "StreamARN")]
    stream_arn: Option<String>,
    #[serde(rename = "WarmThroughputMiBps")]
    warm_throughput_mibps: Option<i64>,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    stream_name: String,
    #[serde(rename = "StreamARN")]
    stream_arn: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    warm_throughput: Option<WarmThroughput>,
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(call: &Call<'_>) -> Result<(StreamTarget, Option<u32>), ApiError> {
    let mut checks = Violations::new();
    let Request { stream_name, stream_arn, warm_throughput_mibps } = call.decode()?;
    let named = StreamRef::check(&mut checks, stream_name.as_deref(), stream_arn.as_deref());
    checks.required("warmThroughputMiBps", warm_throughput_mibps);
    let warm = check_warm(&mut checks, warm_throughput_mibps);
    checks.finish()?;
    let name = named.resolve()?;
    Ok((StreamTarget::new(call, name), warm))
}

pub(crate) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    warm: Option<u32>,
) -> Result<Body<Output>, ApiError> {
    check_committed(&service.options.catalog.account(), service.now())?;
    let change = service.change_active(&stream.name, |stream| {
        check_on_demand(&stream.settings, "WarmThroughputMiBps")?;
        let is_new = stream.settings.warm_mib_per_second != warm;
        stream.settings.warm_mib_per_second = warm;
        Ok(is_new)
    });
    let stream = change.await?;
    Ok(Body(Output {
        stream_arn: service.arn(&stream.name),
        stream_name: stream.name.to_string(),
        warm_throughput: WarmThroughput::of(&stream),
    }))
}
