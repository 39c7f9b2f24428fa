//! CreateStream. Unlike AWS, it waits up to ten seconds for the stream to become ACTIVE.

use std::collections::BTreeMap;

use aws_protocol::ApiError;
use aws_protocol::validate::Violations;
use aws_service::{Permission, ResourceTarget, ResourceType, invalid_argument};
use catalog::{Distribution, Mode, Settings, Stream};
use model::{Boundaries, StreamName, StreamUid, limits};
use serde::Deserialize;

use super::tags;
use crate::account::check_committed;
use crate::errors::STREAM;
use crate::mode::{
    ModeDetails, ON_DEMAND_SHARDS, check_distribution, check_mode, check_on_demand, check_warm,
};
use crate::service::StreamsService;
use crate::stream_ref::StreamRef;
use crate::target::Call;

/// The number of shards of a new stream in PROVISIONED mode.
const SHARDS_DEFAULT: i64 = 1;

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(crate) struct Request {
    stream_name: Option<String>,
    shard_count: Option<i64>,
    stream_mode_details: Option<ModeDetails>,
    tags: Option<BTreeMap<String, String>>,
    max_record_size_in_ki_b: Option<i64>,
    #[serde(rename = "WarmThroughputMiBps")]
    warm_throughput_mibps: Option<i64>,
    record_distribution_strategy: Option<String>,
}

pub(crate) struct CreateStream {
    name: StreamName,
    desired: Boundaries,
    settings: Settings,
    tags: BTreeMap<String, String>,
}

impl Request {
    fn check(self) -> Result<CreateStream, ApiError> {
        let mut checks = Violations::new();
        checks.required("streamName", self.stream_name.as_deref());
        let name = StreamRef::check(&mut checks, self.stream_name.as_deref(), None);
        checks.range("shardCount", self.shard_count, 1..=i64::MAX);
        let mode = check_mode(&mut checks, self.stream_mode_details.as_ref());
        let warm = check_warm(&mut checks, self.warm_throughput_mibps);
        let distribution = self.record_distribution_strategy.as_deref();
        let distribution = check_distribution(&mut checks, distribution);
        let sizes = i64::from(limits::RECORD_KIB_MIN)..=i64::from(limits::RECORD_KIB_MAX);
        checks.range("maxRecordSizeInKiB", self.max_record_size_in_ki_b, sizes);
        tags::check(&mut checks, self.tags.as_ref());
        let tags = self.tags.unwrap_or_default();
        checks.finish()?;
        tags::check_new(&tags)?;
        let record_kib_max = self.max_record_size_in_ki_b.and_then(|kib| u32::try_from(kib).ok());
        // A stream that is created with a name alone is on-demand.
        let mode_default = match self.shard_count {
            Some(_) => Mode::Provisioned,
            None => Mode::OnDemand,
        };
        let settings = Settings {
            record_kib_max: record_kib_max.unwrap_or(limits::RECORD_KIB_DEFAULT),
            mode: mode.unwrap_or(mode_default),
            distribution: distribution.unwrap_or(Distribution::UserPartitionKey),
            warm_mib_per_second: warm,
            ..Settings::default()
        };
        if settings.distribution == Distribution::Auto {
            check_on_demand(&settings, "RecordDistributionStrategy AUTO")?;
        }
        if warm.is_some() {
            check_on_demand(&settings, "WarmThroughputMiBps")?;
        }
        let count = match (settings.mode, self.shard_count) {
            (Mode::Provisioned, count) => count.unwrap_or(SHARDS_DEFAULT),
            (Mode::OnDemand, None) => i64::from(warm.unwrap_or_default().max(ON_DEMAND_SHARDS)),
            (Mode::OnDemand, Some(_)) => {
                return Err(invalid_argument(
                    "ShardCount cannot be set while creating stream in On-Demand StreamMode",
                ));
            }
        };
        let desired = u32::try_from(count).ok().and_then(|count| Boundaries::uniform(count).ok());
        Ok(CreateStream {
            name: name.resolve()?,
            desired: desired.ok_or_else(|| too_many_shards(count))?,
            settings,
            tags,
        })
    }
}

fn too_many_shards(count: i64) -> ApiError {
    invalid_argument(format!(
        "A stream has at most {} shards, and {count} were asked for.",
        limits::SHARDS_MAX
    ))
}

pub(crate) const PERMISSION: Permission = Permission::new("create");

pub(crate) fn check(call: &Call<'_>) -> Result<(ResourceTarget<()>, CreateStream), ApiError> {
    let request: Request = call.decode()?;
    Ok((ResourceType::STREAM.all(), request.check()?))
}

pub(crate) async fn run(
    service: &StreamsService,
    _: (),
    create: CreateStream,
) -> Result<(), ApiError> {
    let CreateStream { name, desired, settings, tags } = create;
    if settings.warm_mib_per_second.is_some() {
        check_committed(&service.options.catalog.account(), service.now())?;
    }
    let uid = StreamUid((service.options.random)());
    let stream = Stream::new(name.clone(), uid, service.now(), desired, settings);
    let stream = Stream { tags, ..stream };
    let stored = service.options.catalog.create(stream).await;
    stored.map_err(|error| STREAM.not_changed(&error, service.identity()))?;
    service.wait_until_applied(&name).await;
    Ok(())
}
