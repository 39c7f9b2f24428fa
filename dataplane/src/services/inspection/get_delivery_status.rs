//! GetDeliveryStatus: what a delivery stream connects, how far behind it is, and why.

use std::cmp::Reverse;
use std::sync::Arc;
use std::time::Duration;

use aws_protocol::{ApiError, Timestamp};
use aws_service::{Body, Permission, ResourceTarget, ResourceType};
use futures_util::{StreamExt, stream};
use model::{ShardId, ShardState, StreamUid, UnixMillis};
use resource_catalog::{DeliveryPhase, DeliveryStream};
use resource_rules::delivery::{BatchSettings, Bucket, DestinationSettings, TransformFunction};
use resources::delivery_stream::Refusals;
use serde::Serialize;
use tokio::time::{Instant, timeout_at};
use ts_rs::TS;

use super::{Call, InspectionService, Link, named};

/// The rate is the average of this time.
const RATE_TIME: Duration = Duration::from_secs(10);
const SHARDS_IN_FLIGHT_MAX: usize = 8;
/// The time for one shard, so that a hung shard does not use up the time of the others.
const SHARD_WAIT_MAX: Duration = Duration::from_secs(3);
const WAIT_MAX: Duration = Duration::from_secs(15);

#[derive(Serialize, TS)]
#[serde(rename_all = "PascalCase")]
pub(super) struct DeliveryStatus {
    status: &'static str,
    error_message: Option<String>,
    inputs: Vec<Link>,
    outputs: Vec<Link>,
    backup: Option<BackupLocation>,
    buffer_seconds: u64,
    #[ts(type = "number")]
    timestamp: Timestamp,
    progress: Progress,
    refusals: Vec<RefusedRecords>,
}

#[derive(Serialize, TS)]
#[serde(rename_all = "PascalCase")]
pub(super) struct BackupLocation {
    location: Link,
    prefix: String,
}

#[derive(Serialize, TS)]
#[serde(rename_all = "PascalCase")]
pub(super) struct RefusedRecords {
    code: String,
    records: u64,
    #[ts(type = "number")]
    last_timestamp: Timestamp,
    last_sequence_number: Option<String>,
}

/// Sums over the shards of the source.
#[derive(Default, Serialize, TS)]
#[serde(rename_all = "PascalCase")]
#[ts(rename = "DeliveryProgress")]
struct Progress {
    backlog: u64,
    #[ts(type = "number | null")]
    oldest_timestamp: Option<Timestamp>,
    records_per_second: f64,
    /// The sums lack these shards.
    unavailable_shards: usize,
}

pub(super) const PERMISSION: Permission = Permission::new("get");

pub(super) fn check(
    call: &Call<'_>,
) -> Result<(ResourceTarget<Arc<DeliveryStream>>, ()), ApiError> {
    let catalog = &*call.service.catalogs.delivery_streams;
    Ok((named(call, ResourceType::DELIVERY_STREAM, catalog)?, ()))
}

pub(super) async fn run(
    service: &InspectionService,
    delivery: Arc<DeliveryStream>,
    (): (),
) -> Result<Body<DeliveryStatus>, ApiError> {
    let settings = delivery.settings().ok();
    let destination = settings.as_ref().map(|settings| &settings.destination);
    // Object stores keep refused records themselves.
    let backup = match destination {
        Some(DestinationSettings::ObjectStore(it)) => Some((&it.bucket, &it.layout)),
        _ => settings.as_ref().and_then(|it| it.backup.as_ref()).map(|it| (&it.bucket, &it.layout)),
    };
    let backup = backup.map(|(bucket, layout)| BackupLocation {
        location: bucket_link(bucket),
        prefix: layout.error_output_prefix.as_ref().unwrap_or(&layout.prefix).clone(),
    });
    let (buffer_time, failure_stream) = match destination {
        Some(DestinationSettings::Function(it)) => (
            it.rules.tumbling_window.unwrap_or(it.rules.batching_window),
            it.failure_stream.as_ref(),
        ),
        _ => (BatchSettings::of(&delivery.spec).interval, None),
    };
    let failure_stream = failure_stream
        .map(|name| BackupLocation { location: Link::new("stream", name), prefix: String::new() });
    let now = service.clock.now();
    let progress = progress(service, &delivery, now).await;
    Ok(Body(DeliveryStatus {
        status: match delivery.phase {
            DeliveryPhase::Creating => "CREATING",
            DeliveryPhase::Active if delivery.is_disabled() => "DISABLED",
            DeliveryPhase::Active => "ACTIVE",
            DeliveryPhase::Deleting => "DELETING",
        },
        error_message: (service.delivery_error)(&delivery),
        inputs: Vec::from_iter(delivery.source().map(|name| Link::new("stream", name.as_str()))),
        outputs: Vec::from_iter(destination.map(link)),
        backup: backup.or(failure_stream),
        buffer_seconds: buffer_time.as_secs(),
        timestamp: Timestamp(now),
        progress,
        refusals: Vec::from_iter(
            merged((service.delivery_refusals)(&delivery)).into_iter().map(refusals),
        ),
    }))
}

/// The shards have the positions, so the figures are current even if no process delivers.
async fn progress(
    service: &InspectionService,
    delivery: &DeliveryStream,
    now: UnixMillis,
) -> Progress {
    let mut sum = Progress::default();
    let Some(source) = service.source_of(delivery) else { return sum };
    let shards = source.shards.shards().iter().filter(|it| it.state != ShardState::Pending);
    let shards: Vec<ShardId> = shards.map(|shard| shard.id).collect();
    let (uid, deadline) = (source.uid, Instant::now() + WAIT_MAX);
    let count = |shard| async move {
        let deadline = deadline.min(Instant::now() + SHARD_WAIT_MAX);
        timeout_at(deadline, of_shard(service, delivery, (uid, shard), now)).await.ok()?
    };
    let mut counts = stream::iter(shards).map(count).buffer_unordered(SHARDS_IN_FLIGHT_MAX);
    while let Some(counted) = counts.next().await {
        let shard = counted.unwrap_or(Progress { unavailable_shards: 1, ..Progress::default() });
        sum.backlog += shard.backlog;
        sum.oldest_timestamp = sum.oldest_timestamp.into_iter().chain(shard.oldest_timestamp).min();
        sum.records_per_second += shard.records_per_second;
        sum.unavailable_shards += shard.unavailable_shards;
    }
    sum
}

async fn of_shard(
    service: &InspectionService,
    delivery: &DeliveryStream,
    (source, shard): (StreamUid, ShardId),
    now: UnixMillis,
) -> Option<Progress> {
    let shard = service.shards.find(source, shard)?;
    let backlog = delivery::backlog(delivery, &shard).await.ok()?;
    let first = shard.offset_at(now.saturating_sub(RATE_TIME)).await.ok()?;
    let end = shard.offset_at(now).await.ok()?;
    Some(Progress {
        backlog: backlog.records,
        oldest_timestamp: backlog.oldest.map(Timestamp),
        records_per_second: end.0.saturating_sub(first.0) as f64 / RATE_TIME.as_secs_f64(),
        unavailable_shards: 0,
    })
}

/// Adds up the reports of several pods. The latest reason is first.
fn merged(mut reports: Vec<Refusals>) -> Vec<Refusals> {
    reports.sort_by_key(|report| Reverse(report.last_ms));
    let mut all: Vec<Refusals> = Vec::new();
    for report in reports {
        match all.iter_mut().find(|known| known.code == report.code) {
            Some(known) => known.records += report.records,
            None => all.push(report),
        }
    }
    all
}

fn refusals(it: Refusals) -> RefusedRecords {
    RefusedRecords {
        code: it.code,
        records: it.records,
        last_timestamp: Timestamp(UnixMillis(it.last_ms)),
        last_sequence_number: it.last_sequence_number,
    }
}

fn link(destination: &DestinationSettings) -> Link {
    let r#type = destination.name();
    match destination {
        DestinationSettings::ObjectStore(it) => bucket_link(&it.bucket),
        DestinationSettings::Redshift(it) => Link::new(r#type, &it.copy.table),
        DestinationSettings::Search(it) => Link::new(r#type, &it.index_name),
        DestinationSettings::Snowflake(it) => Link::new(r#type, &it.table),
        DestinationSettings::HttpEndpoint(it) => Link::of_url(r#type, &it.url),
        DestinationSettings::Splunk(it) => Link::of_url(r#type, &it.endpoint),
        DestinationSettings::Iceberg(it) => {
            let tables = it.tables.iter().map(|it| format!("{}.{}", it.database, it.table));
            Link::new(r#type, &Vec::from_iter(tables).join(", "))
        }
        DestinationSettings::Stream(it) => Link::new(r#type, &it.name),
        DestinationSettings::Function(it) => match &it.function {
            TransformFunction::Lambda { arn, .. } => {
                Link::new(r#type, arn.split_once(":function:").map_or(arn, |(_, name)| name))
            }
            TransformFunction::Webhook { url, .. } => Link::of_url(r#type, url),
        },
        DestinationSettings::Kafka => Link::new(r#type, ""),
    }
}

fn bucket_link(bucket: &Bucket) -> Link {
    Link::new(bucket.type_name(), bucket.name())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_refusals_of_pods_are_added_up() {
        let report = |code: &str, records, last_ms: u64| Refusals {
            code: code.to_owned(),
            records,
            last_ms,
            last_sequence_number: Some(last_ms.to_string()),
        };
        let reports = vec![report("a", 1, 10), report("b", 2, 20), report("a", 4, 30)];
        assert_eq!(merged(reports), [report("a", 5, 30), report("b", 2, 20)]);
    }
}
