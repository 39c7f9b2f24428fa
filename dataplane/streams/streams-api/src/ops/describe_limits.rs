//! DescribeLimits. Leat has no account limits, so it returns the largest numbers that the service model allows.

use aws_protocol::ApiError;
use aws_service::{Body, Permission, ResourceTarget, ResourceType};
use catalog::Mode;
use serde::{Deserialize, Serialize};

use crate::service::StreamsService;
use crate::target::Call;

const UNLIMITED: usize = 1_000_000;

#[derive(Debug, Default, Deserialize)]
pub(crate) struct Request {}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Output {
    shard_limit: usize,
    open_shard_count: usize,
    on_demand_stream_count: usize,
    on_demand_stream_count_limit: usize,
    channel_count: usize,
    channel_count_limit: usize,
}

pub(crate) const PERMISSION: Permission = Permission::new("list");

pub(crate) fn check(call: &Call<'_>) -> Result<(ResourceTarget<()>, ()), ApiError> {
    let Request {} = call.decode()?;
    Ok((ResourceType::STREAM.all(), ()))
}

pub(crate) async fn run(service: &StreamsService, _: (), _: ()) -> Result<Body<Output>, ApiError> {
    let streams = service.options.catalog.list(None, usize::MAX);
    let on_demand = streams.iter().filter(|stream| stream.settings.mode == Mode::OnDemand);
    Ok(Body(Output {
        shard_limit: UNLIMITED,
        open_shard_count: streams.iter().map(|stream| stream.shards.owners().len()).sum(),
        on_demand_stream_count: on_demand.count(),
        on_demand_stream_count_limit: UNLIMITED,
        channel_count: 0,
        channel_count_limit: 0,
    }))
}
