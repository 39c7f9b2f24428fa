//! GetConsumerLag: how far a KCL application or a fan-out consumer is behind, by shard and worker.

use aws_protocol::ApiError;
use aws_service::{
    AdditionalPermission, Body, Permission, ResourceKind, ResourceTarget, ResourceType,
    invalid_argument,
};
use consumer_lag::{ConsumerLag, KnownConsumer};
use model::{ConsumerName, StreamName};
use serde::Deserialize;

use super::queue::WorkQueue;
use super::{Call, InspectionService, named};

/// Each call holds all leases of a table.
static MEASUREMENTS: WorkQueue = WorkQueue::new(16, 0);
const SHARDS_MAX: usize = 1_000;
/// A fan-out consumer has the permissions of its stream.
const FAN_OUT: ResourceType =
    ResourceType { kind: ResourceKind("Consumer of stream"), ..ResourceType::STREAM };

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Request {
    name: String,
    with_shards: bool,
}

pub(super) const PERMISSION: Permission = Permission::new("get");

pub(super) fn check(call: &Call<'_>) -> Result<(ResourceTarget<KnownConsumer>, usize), ApiError> {
    let request: Request = call.decode()?;
    let target = match request.name.split_once('/') {
        None => named(call, table_api::TABLES, &*call.service.catalogs.lease_tables)?
            .map(KnownConsumer::Kcl),
        Some((stream, consumer)) => {
            let invalid = |why| invalid_argument(format!("Name: {why}"));
            fan_out(call, stream.parse().map_err(invalid)?, consumer.parse().map_err(invalid)?)
        }
    };
    Ok((target, if request.with_shards { SHARDS_MAX } else { 0 }))
}

fn fan_out(
    call: &Call<'_>,
    stream: StreamName,
    consumer: ConsumerName,
) -> ResourceTarget<KnownConsumer> {
    let found =
        call.service.streams.get(&stream).filter(|stream| stream.consumers.contains_key(&consumer));
    let describe = AdditionalPermission {
        action: "kinesis:DescribeStreamConsumer",
        permission: PERMISSION.on("consumers"),
        resource_type: ResourceType::STREAM,
        name: Some(stream.clone()),
    };
    FAN_OUT
        .existing(stream, found)
        .requiring([describe])
        .map(|stream| KnownConsumer::FanOut(stream, consumer))
}

pub(super) async fn run(
    service: &InspectionService,
    consumer: KnownConsumer,
    shards_max: usize,
) -> Result<Body<ConsumerLag>, ApiError> {
    let _admitted = MEASUREMENTS.admit()?;
    Ok(Body(service.consumers.lag(&consumer).await.with_shards_max(shards_max)))
}
