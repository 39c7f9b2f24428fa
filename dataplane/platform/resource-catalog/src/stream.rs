//! Converts between the Stream resource and the stream of `catalog`.

use std::collections::BTreeMap;
use std::sync::Arc;

use auth::Policy;
use catalog::{
    Consumer, DataKey, Distribution, Mode, Phase, RecordLimits, Settings, ShardMetric,
    Stream as CatalogStream,
};
use model::{Boundaries, ScaleLimits, ShardMap, UnixMillis, limits};
use resource_rules::identity::{annotated_shards, annotation};
use resource_rules::{
    Topology, ValidMode, decode_boundaries, encode_boundaries, names, retention_hours_range,
    validate,
};
use resources::{
    DeletionPolicy, DistributionStrategy, Encryption, Limits, Mode as SpecMode, ShardLevelMetric,
    Stream, StreamConsumer, StreamDataKey, StreamSpec, StreamStatus,
};

use crate::kind::{CatalogResource, Header, ResourceEdit};

fn to_entry(resource: &Stream, header: Header) -> Result<CatalogStream, String> {
    let Header { name, uid, version, created } = header;
    let status = resource.status.clone().unwrap_or_default();
    let data_keys =
        status.data_keys.iter().map(DataKey::try_from).collect::<Result<Vec<_>, _>>()?;
    let desired = desired(resource, &status);
    let topology = Topology::of(&status).map_err(|error| error.to_string())?;
    let Topology { shards, mut pods, mut placements } =
        topology.unwrap_or_else(|| Topology::new(ShardMap::new(&desired, created)));
    placements.iter_mut().for_each(|(shard, it)| it.preferred_leader = pods.remove(shard));
    let settings = settings(resource, &data_keys);
    Ok(CatalogStream {
        name,
        uid,
        version,
        created: status.origins.last().and_then(|it| it.created_ms).map_or(created, UnixMillis),
        phase: phase(resource, &status, &shards, &desired, &settings),
        settings,
        tags: resource.spec.tags.clone(),
        policy: policy(resource.spec.resource_policy.as_deref())?,
        consumers: consumers(&status.consumers)?,
        data_keys,
        origins: status.origins,
        placements: placements.into_iter().map(|(shard, it)| (shard, Arc::new(it))).collect(),
        desired,
        shards,
    })
}

fn desired(resource: &Stream, status: &StreamStatus) -> Boundaries {
    let was = decode_boundaries(&status.desired_boundaries).ok();
    let wanted = match validate(resource) {
        Ok(valid) if valid.mode == ValidMode::Provisioned => valid.boundaries,
        // The last decision remains valid for an invalid spec, and for an on-demand stream.
        _ => None,
    };
    let one = || Boundaries::uniform(1).expect("one shard covers all hash keys");
    wanted.or(was).unwrap_or_else(one)
}

/// The phase in the status, corrected for changes that the operator has not seen yet.
fn phase(
    resource: &Stream,
    status: &StreamStatus,
    shards: &ShardMap,
    desired: &Boundaries,
    settings: &Settings,
) -> Phase {
    if resource.metadata.deletion_timestamp.is_some() {
        return Phase::Deleting;
    }
    let is_settled = !shards.is_changing()
        && shards.boundaries().as_ref() == Some(desired)
        && settings.encryption != Some(DataKey::NOT_CREATED);
    match status.phase.as_deref() {
        None | Some("CREATING") => Phase::Creating,
        Some("ACTIVE") if is_settled => Phase::Active,
        Some(_) => Phase::Updating,
    }
}

fn settings(resource: &Stream, data_keys: &[DataKey]) -> Settings {
    let (spec, (hours_min, hours_max)) = (&resource.spec, retention_hours_range(resource));
    let hours = spec.retention_period_hours.unwrap_or(limits::RETENTION_HOURS_MIN);
    let kib = spec.max_record_size_kib.unwrap_or(limits::RECORD_KIB_DEFAULT);
    let data_key = |encryption: &Encryption| {
        let key = data_keys.iter().rfind(|key| key.key_id == encryption.key_id);
        key.map_or(DataKey::NOT_CREATED, |key| key.number)
    };
    let schema =
        annotation(&resource.metadata, names::TABLE_SCHEMA).filter(|_| resource.stores_table());
    Settings {
        // The schema limits these values, but a resource may be older than the limits.
        retention_hours: match resource.stores_table() {
            true => limits::TABLE_RETENTION_HOURS,
            false => hours.clamp(hours_min, hours_max),
        },
        record_kib_max: kib.clamp(limits::RECORD_KIB_MIN, limits::RECORD_KIB_MAX),
        limits: match spec.limits {
            Some(Limits::Aws) => RecordLimits::Aws,
            _ => RecordLimits::Unlimited,
        },
        retention_bytes_per_shard: spec.storage.as_ref().and_then(|s| s.retention_bytes_per_shard),
        tiered_storage: spec.tiered_storage.clone().map(Arc::new),
        restore_from: spec.restore_from.clone(),
        abandoned_shards: annotated_shards(resource, names::ABANDON_SHARDS).unwrap_or_default(),
        folder_id: None,
        retains_data: spec.storage.as_ref().and_then(|it| it.deletion_policy)
            == Some(DeletionPolicy::Retain),
        is_hidden: resource.is_hidden(),
        table: schema.and_then(|it| serde_json::from_str(it).ok()).map(Arc::new),
        mode: match spec.mode {
            Some(SpecMode::OnDemand) => Mode::OnDemand,
            _ => Mode::Provisioned,
        },
        // The operator applies the limits.
        shard_limits: ScaleLimits::default(),
        distribution: match spec.record_distribution_strategy {
            Some(DistributionStrategy::Auto) => Distribution::Auto,
            _ => Distribution::UserPartitionKey,
        },
        deduplicates_retries: spec.deduplicate_retries.unwrap_or(true),
        warm_mib_per_second: spec.warm_throughput_mibps,
        shard_metrics: spec
            .shard_level_metrics
            .iter()
            .map(|metric| decode_metric(*metric))
            .collect(),
        encryption: spec.encryption.as_ref().map(data_key),
    }
}

impl CatalogResource for Stream {
    type Entry = CatalogStream;
    const STORE: &'static str = "catalog";

    fn to_entry(&self, header: Header) -> Result<CatalogStream, String> {
        to_entry(self, header)
    }

    fn with_spec_of(name: &str, _: &CatalogStream) -> Stream {
        Stream::new(name, StreamSpec::default())
    }

    fn write(&mut self, stream: &CatalogStream) {
        apply_settings(&mut self.spec, &stream.settings, &stream.data_keys);
        if stream.settings.mode == Mode::Provisioned {
            set_boundaries(&mut self.spec, &stream.desired);
        }
        self.spec.tags = stream.tags.clone();
    }

    fn aws_name(&self) -> String {
        self.stream_name().to_owned()
    }

    fn set_aws_name(&mut self, name: String) {
        self.spec.stream_name = Some(name);
    }

    fn is_deleting(stream: &CatalogStream) -> bool {
        stream.phase == Phase::Deleting
    }

    fn set_deleting(stream: &mut CatalogStream) {
        stream.phase = Phase::Deleting;
    }

    fn is_erased_by_operator(&self, _: &resource_rules::Installation) -> bool {
        true
    }

    fn is_hidden(&self) -> bool {
        self.has_owner_resource()
    }

    /// Users and autoscalers own fields of the spec, so only changed ones are written.
    fn edit(&self, current: &CatalogStream, wanted: &CatalogStream) -> ResourceEdit<Stream> {
        edit(self, current, wanted)
    }
}

/// The resource that describes a stream of a single process, which keeps no manifests.
#[must_use]
pub fn resource_of_stream(stream: &CatalogStream) -> Stream {
    let mut resource = Stream::with_spec_of(stream.name.as_str(), stream);
    resource.write(stream);
    let (spec, settings) = (&mut resource.spec, &stream.settings);
    if let Some(bytes) = settings.retention_bytes_per_shard {
        spec.storage.get_or_insert_default().retention_bytes_per_shard = Some(bytes);
    }
    if settings.retains_data {
        spec.storage.get_or_insert_default().deletion_policy = Some(DeletionPolicy::Retain);
    }
    spec.tiered_storage = settings.tiered_storage.as_deref().cloned();
    if settings.mode == Mode::OnDemand {
        // Limits that a manifest has without these fields are left out.
        let ScaleLimits { min, max } = settings.shard_limits;
        spec.min_shards = Some(min).filter(|min| settings.warm_mib_per_second.unwrap_or(1) < *min);
        spec.max_shards = Some(max).filter(|max| *max < resource_rules::SHARDS_MAX);
    }
    spec.resource_policy = stream.policy.as_ref().map(|policy| policy.text().to_owned());
    resource
}

fn edit(
    resource: &Stream,
    current: &CatalogStream,
    wanted: &CatalogStream,
) -> ResourceEdit<Stream> {
    let mut status = resource.status.clone().unwrap_or_default();
    status.data_keys = wanted.data_keys.iter().map(StreamDataKey::from).collect();
    status.consumers = wanted.consumers.iter().map(|(name, c)| c.to_resource(name)).collect();
    let is_changed = current.data_keys != wanted.data_keys || current.consumers != wanted.consumers;
    let mut spec = resource.spec.clone();
    if current.desired != wanted.desired {
        set_boundaries(&mut spec, &wanted.desired);
    }
    if current.settings != wanted.settings {
        apply_settings(&mut spec, &wanted.settings, &wanted.data_keys);
    }
    if current.settings.mode != wanted.settings.mode && wanted.settings.mode == Mode::Provisioned {
        // The stream keeps the shards that the load has led to.
        set_boundaries(&mut spec, &wanted.desired);
    }
    spec.tags = wanted.tags.clone();
    spec.resource_policy = wanted.policy.as_ref().map(|policy| policy.text().to_owned());
    let status = is_changed.then_some(status);
    let latest_status = status.clone().or_else(|| resource.status.clone());
    ResourceEdit {
        status: status.map(|status| Stream { status: Some(status), ..resource.clone() }),
        rest: (spec != resource.spec).then(|| Stream {
            spec,
            status: latest_status,
            ..resource.clone()
        }),
    }
}

/// Shards of equal size are stored as a shard count alone, so that users and autoscalers can change the count.
fn set_boundaries(spec: &mut StreamSpec, boundaries: &Boundaries) {
    let count = u32::try_from(boundaries.starting().len()).unwrap_or(u32::MAX);
    let is_uniform = Boundaries::uniform(count).is_ok_and(|uniform| uniform == *boundaries);
    spec.shard_count = Some(count);
    spec.shard_boundaries = (!is_uniform).then(|| encode_boundaries(boundaries));
}

fn apply_settings(spec: &mut StreamSpec, settings: &Settings, data_keys: &[DataKey]) {
    if settings.retention_hours != limits::TABLE_RETENTION_HOURS {
        spec.retention_period_hours = Some(settings.retention_hours);
    }
    spec.max_record_size_kib = Some(settings.record_kib_max);
    spec.limits = match settings.limits {
        RecordLimits::Aws => Some(Limits::Aws),
        RecordLimits::Unlimited => spec.limits.map(|_| Limits::Unlimited),
    };
    spec.mode = match settings.mode {
        Mode::OnDemand => Some(SpecMode::OnDemand),
        Mode::Provisioned => {
            (spec.min_shards, spec.max_shards) = (None, None);
            spec.mode.map(|_| SpecMode::Provisioned)
        }
    };
    spec.record_distribution_strategy = match settings.distribution {
        Distribution::Auto => Some(DistributionStrategy::Auto),
        Distribution::UserPartitionKey => {
            spec.record_distribution_strategy.map(|_| DistributionStrategy::UserPartitionKey)
        }
    };
    spec.deduplicate_retries = match settings.deduplicates_retries {
        true => spec.deduplicate_retries.map(|_| true),
        false => Some(false),
    };
    spec.warm_throughput_mibps = settings.warm_mib_per_second;
    spec.shard_level_metrics = settings.shard_metrics.iter().map(|m| encode_metric(*m)).collect();
    // While the data key does not exist, only the spec names the master key.
    if settings.encryption != Some(DataKey::NOT_CREATED) {
        let key = data_keys.iter().find(|key| Some(key.number) == settings.encryption);
        spec.encryption = key.map(|key| Encryption { key_id: key.key_id.clone() });
    }
}

fn policy(text: Option<&str>) -> Result<Option<Arc<Policy>>, String> {
    let policy = text.map(Policy::parse).transpose();
    Ok(policy.map_err(|error| format!("spec.resourcePolicy: {error}"))?.map(Arc::new))
}

fn consumers(stored: &[StreamConsumer]) -> Result<BTreeMap<model::ConsumerName, Consumer>, String> {
    let decode = |consumer: &StreamConsumer| {
        let name = consumer.name.parse().map_err(|error| format!("status.consumers: {error}"))?;
        let created = UnixMillis(consumer.created_ms);
        let policy = policy(consumer.resource_policy.as_deref())?;
        Ok((name, Consumer { created, tags: consumer.tags.clone(), policy }))
    };
    stored.iter().map(decode).collect()
}

const METRICS: [(ShardLevelMetric, ShardMetric); 7] = [
    (ShardLevelMetric::IncomingBytes, ShardMetric::IncomingBytes),
    (ShardLevelMetric::IncomingRecords, ShardMetric::IncomingRecords),
    (ShardLevelMetric::OutgoingBytes, ShardMetric::OutgoingBytes),
    (ShardLevelMetric::OutgoingRecords, ShardMetric::OutgoingRecords),
    (
        ShardLevelMetric::WriteProvisionedThroughputExceeded,
        ShardMetric::WriteProvisionedThroughputExceeded,
    ),
    (
        ShardLevelMetric::ReadProvisionedThroughputExceeded,
        ShardMetric::ReadProvisionedThroughputExceeded,
    ),
    (ShardLevelMetric::IteratorAgeMilliseconds, ShardMetric::IteratorAgeMilliseconds),
];

fn decode_metric(metric: ShardLevelMetric) -> ShardMetric {
    METRICS[metric as usize].1
}

fn encode_metric(metric: ShardMetric) -> ShardLevelMetric {
    METRICS[metric as usize].0
}

#[cfg(test)]
mod tests;
