//! UpdateStreamMode. The existing shards stay until the load (in ON_DEMAND mode) or the owner (in PROVISIONED mode)
//! changes their number.

use std::sync::Arc;

use aws_protocol::ApiError;
use aws_protocol::validate::Violations;
use aws_service::Permission;
use catalog::{Distribution, Mode, Stream};
use serde::Deserialize;

use crate::account::check_committed;
use crate::mode::{ModeDetails, check_mode, check_on_demand, check_warm};
use crate::service::StreamsService;
use crate::stream_ref::StreamRef;
use crate::target::{Call, StreamTarget};

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    #[serde(rename = "StreamARN")]
    stream_arn: Option<String>,
    stream_mode_details: Option<ModeDetails>,
    #[serde(rename = "WarmThroughputMiBps")]
    warm_throughput_mibps: Option<i64>,
}

pub(crate) const PERMISSION: Permission = Permission::new("update");

pub(crate) fn check(call: &Call<'_>) -> Result<(StreamTarget, (Mode, Option<u32>)), ApiError> {
    let mut checks = Violations::new();
    let request: Request = call.decode()?;
    checks.required("streamARN", request.stream_arn.as_deref());
    let named = StreamRef::check(&mut checks, None, request.stream_arn.as_deref());
    let details = checks.required("streamModeDetails", request.stream_mode_details.as_ref());
    let mode = check_mode(&mut checks, details);
    let warm = check_warm(&mut checks, request.warm_throughput_mibps);
    checks.finish()?;
    if warm.is_some() {
        check_committed(&call.service.options.catalog.account(), call.service.now())?;
    }
    let target = StreamTarget::new(call, named.resolve()?);
    Ok((target, (mode.unwrap_or(Mode::Provisioned), warm)))
}

pub(crate) async fn run(
    service: &StreamsService,
    stream: Arc<Stream>,
    (mode, warm): (Mode, Option<u32>),
) -> Result<(), ApiError> {
    service
        .change_active(&stream.name, |stream| {
            let before = stream.settings.clone();
            stream.settings.mode = mode;
            match mode {
                Mode::OnDemand => stream.settings.warm_mib_per_second = warm,
                // These settings exist in ON_DEMAND mode only.
                Mode::Provisioned => {
                    stream.settings.warm_mib_per_second = None;
                    stream.settings.distribution = Distribution::UserPartitionKey;
                }
            }
            if warm.is_some() {
                check_on_demand(&stream.settings, "WarmThroughputMiBps")?;
            }
            Ok(stream.settings != before)
        })
        .await?;
    Ok(())
}
