//! Validates resources: the result is a parsed spec or a list of all errors.

mod analytics_app;
mod analytics_snapshot;
mod bounds;
mod delivery_stream;
mod destination;
mod face_collection;
mod function;
mod lease_table;
mod prefix;
mod refusals;
mod tiered_storage;
mod video_stream;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::num::NonZeroU64;
use std::sync::Arc;

use auth::Policy;
use model::{Boundaries, HashKey, ShardId, StreamName, limits};
use resources::tiered_storage::TieredStorage;
use resources::{
    DeletionPolicy, DistributionStrategy, Limits, Mode, ShardLevelMetric, Stream, StreamOrigin,
    StreamSpec,
};

pub use analytics_app::validate_analytics_app;
pub use analytics_snapshot::validate_analytics_snapshot;
pub use bounds::{spec_schema, validate_by_schema};
pub use delivery_stream::{delivery_settings, fixed_in_delivery_stream, validate_delivery_stream};
pub use face_collection::validate_face_collection;
pub use lease_table::validate_lease_table;
pub use video_stream::validate_video_stream;

use crate::identity::annotated_shards;
use crate::names;

pub(crate) use refusals::Refusals;
pub(crate) use tiered_storage::check_tiered_storage;

/// An error in a spec: the field, the problem, and how to fix it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{field}: {what}")]
pub struct SpecError {
    /// The path of the field, as in `spec.shardCount` or `spec.detectors[0].name`.
    pub field: Cow<'static, str>,
    /// The problem and how to fix it.
    pub what: String,
}

/// The parsed spec of a valid stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ValidStream {
    /// The name in the AWS API.
    pub name: StreamName,
    /// The wanted boundaries; `None` keeps those of an existing stream.
    pub boundaries: Option<Boundaries>,
    /// `None` keeps that of an existing stream in a single process.
    pub retention_hours: Option<u32>,
    /// The maximum size of a record.
    pub record_kib_max: u32,
    /// True if shards have the throughput limits of AWS.
    pub aws_limits: bool,
    /// The oldest records of a shard are removed while it is larger than this.
    pub retention_bytes_per_shard: Option<NonZeroU64>,
    pub tiered_storage: Option<Arc<TieredStorage>>,
    pub restore_from: Option<String>,
    /// The shards whose missing records a user has given up.
    pub abandoned_shards: Vec<ShardId>,
    /// True if the deletion policy is `Retain`.
    pub retains_data: bool,
    pub mode: ValidMode,
    /// The throughput that should always have enough shards, in MiB/s. `None` keeps that of an existing stream, as for
    /// the next fields.
    pub warm_mib_per_second: Option<u32>,
    pub distribution: Option<DistributionStrategy>,
    pub deduplicates_retries: bool,
    /// The id of the master key for new records.
    pub key_id: Option<String>,
    pub policy: Option<Arc<Policy>>,
    /// Empty keeps those of an existing stream.
    pub shard_level_metrics: Vec<ShardLevelMetric>,
    /// Empty keeps those of an existing stream.
    pub tags: BTreeMap<String, String>,
    /// The number of pods that store each shard.
    pub replicas: u32,
    /// The number of open shards on each pod, for a stream with its own pods.
    pub shards_per_pod: u32,
    /// True if the stream belongs to a pool.
    pub pool: bool,
}

/// How the number of shards is set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ValidMode {
    /// By the spec.
    Provisioned,
    /// By the load, within these limits. `min` includes the shards for the warm throughput.
    OnDemand { min: u32, max: u32 },
}

/// Validates a stream that no API server has checked against its schema.
pub(crate) fn validate_stream_and_schema(stream: &Stream) -> Result<(), Vec<SpecError>> {
    validate(stream)?;
    let mut refusals = Refusals::default();
    bounds::check::<Stream>(&stream.spec, &mut refusals);
    refusals.into_result()
}

/// Checks the lengths of tags, which a schema cannot state for keys. They are the same in all AWS services.
pub(crate) fn validate_tags(spec: &impl serde::Serialize) -> Result<(), Vec<SpecError>> {
    let (key_max, value_max) = (limits::TAG_KEY_CHARS_MAX, limits::TAG_VALUE_CHARS_MAX);
    let (spec, mut refusals) = (serde_json::json!(spec), Refusals::default());
    for (key, value) in spec["tags"].as_object().into_iter().flatten() {
        let value_chars = value.as_str().unwrap_or_default().chars().count();
        if !(1..=key_max).contains(&key.chars().count()) || value_max < value_chars {
            let what = format!(
                "a tag has a key of 1 to {key_max} characters, and a value of at most {value_max}"
            );
            refusals.refuse(format!("spec.tags.{key:.key_max$}"), what);
        }
    }
    refusals.into_result()
}

/// Validates a stream.
///
/// # Errors
/// All errors in the spec.
pub fn validate(stream: &Stream) -> Result<ValidStream, Vec<SpecError>> {
    let mut errors = Refusals::default();
    let spec = &stream.spec;
    let name = stream.stream_name().parse::<StreamName>();
    if let Err(error) = &name {
        let is_own = stream.spec.stream_name.is_some();
        errors.refuse(if is_own { "spec.streamName" } else { "metadata.name" }, error.to_string());
    }
    let boundaries = boundaries(spec).unwrap_or_else(|error| {
        errors.refuse(error.field, error.what);
        None
    });
    let retention_hours = spec.retention_period_hours.unwrap_or(limits::RETENTION_HOURS_MIN);
    let (min, max) = retention_hours_range(stream);
    if !(min..=max).contains(&retention_hours) {
        let what = format!("{retention_hours} hours; set {min} to {max}");
        errors.refuse("spec.retentionPeriodHours", what);
    }
    let record_kib_max = spec.max_record_size_kib.unwrap_or(limits::RECORD_KIB_DEFAULT);
    if !(limits::RECORD_KIB_MIN..=limits::RECORD_KIB_MAX).contains(&record_kib_max) {
        let (min, max) = (limits::RECORD_KIB_MIN, limits::RECORD_KIB_MAX);
        errors.refuse("spec.maxRecordSizeKiB", format!("{record_kib_max} KiB; set {min} to {max}"));
    }
    let storage = spec.storage.clone().unwrap_or_default();
    check_storage(spec, &storage, &mut errors);
    let origins = stream.status.as_ref().map_or(&[][..], |status| &status.origins);
    if let Err(what) = spec.restore_from.iter().try_for_each(|it| check_restore_from(it, origins)) {
        errors.refuse("spec.restoreFrom", what);
    }
    if let Err(what) = crate::identity::VolumeRequest::of(&stream.metadata) {
        errors.refuse("metadata.annotations[leat.dev/restore-volumes]", what);
    }
    let policy = spec.resource_policy.as_deref().map(Policy::parse).transpose();
    let policy = policy.unwrap_or_else(|error| {
        errors.refuse("spec.resourcePolicy", error.to_string());
        None
    });
    let mode = mode(spec).unwrap_or_else(|error| {
        errors.refuse(error.field, error.what);
        ValidMode::Provisioned
    });
    let is_resharded = spec.shard_count != Some(1) || mode != ValidMode::Provisioned;
    errors.refuse_if(
        stream.stores_table() && is_resharded,
        "spec.shardCount",
        "a lease table has one shard; set 1, in mode Provisioned",
    );
    let replicas = spec.replicas.unwrap_or(1);
    errors.replicas("spec.replicas", spec.replicas);
    let shards_per_pod = spec.shards_per_pod.unwrap_or(SHARDS_PER_POD);
    if shards_per_pod == 0 {
        errors.refuse("spec.shardsPerPod", "0; set at least 1".to_owned());
    }
    match name {
        Ok(name) if errors.is_empty() => Ok(ValidStream {
            name,
            boundaries,
            retention_hours: spec.retention_period_hours,
            record_kib_max,
            aws_limits: spec.limits == Some(Limits::Aws),
            retention_bytes_per_shard: storage.retention_bytes_per_shard.and_then(NonZeroU64::new),
            tiered_storage: spec.tiered_storage.clone().map(Arc::new),
            restore_from: spec.restore_from.clone(),
            abandoned_shards: annotated_shards(stream, names::ABANDON_SHARDS).unwrap_or_default(),
            retains_data: storage.deletion_policy == Some(DeletionPolicy::Retain),
            mode,
            warm_mib_per_second: spec.warm_throughput_mibps,
            distribution: spec.record_distribution_strategy,
            deduplicates_retries: spec.deduplicate_retries.unwrap_or(true),
            key_id: spec.encryption.as_ref().map(|encryption| encryption.key_id.clone()),
            policy: policy.map(Arc::new),
            shard_level_metrics: spec.shard_level_metrics.clone(),
            tags: spec.tags.clone(),
            replicas,
            shards_per_pod,
            pool: spec.pool.is_some(),
        }),
        _ => Err(errors.into_errors()),
    }
}

/// Checks the value of `restoreFrom` for a stream with these origins.
///
/// # Errors
/// The problem and how to fix it.
pub fn check_restore_from(wanted: &str, origins: &[StreamOrigin]) -> Result<(), String> {
    let is_name = |text: &str| text.parse::<StreamName>().is_ok();
    if !is_name(wanted) && !StreamOrigin::stream_of(wanted).is_some_and(is_name) {
        return Err("write the earlier name, or its folder NAME-ID; the path before it is the prefix in tieredStorage".into());
    }
    let in_bucket = origins.last().filter(|origin| origin.version_on_volumes.is_none());
    match in_bucket.map(|origin| &*origin.folder) {
        Some(folder) if folder != wanted && StreamOrigin::stream_of(folder) != Some(wanted) => Err(
            format!("the restore was from {folder}; remove the field, or create another resource"),
        ),
        _ => Ok(()),
    }
}

fn check_storage(spec: &StreamSpec, storage: &resources::Storage, errors: &mut Refusals) {
    const BYTES: &str = "spec.storage.retentionBytesPerShard";
    if let Some(bytes) = storage.retention_bytes_per_shard.filter(|bytes| *bytes < 1 << 20) {
        errors.refuse(BYTES, format!("{bytes} bytes; set at least 1048576"));
    }
    let is_volume =
        storage.class_name.is_some() || storage.size.is_some() || storage.deletion_policy.is_some();
    let what = "className, size and deletionPolicy are settings of the pool's volumes: remove them, or remove pool";
    errors.refuse_if(spec.pool.is_some() && is_volume, "spec.storage", what);
    if let Some(tiered) = &spec.tiered_storage {
        check_tiered_storage("spec.tieredStorage", tiered, errors);
        errors.refuse_if(
            tiered.enabled != Some(false) && storage.retention_bytes_per_shard.is_some(),
            BYTES,
            "deletes records; with tieredStorage, set its localBytesPerShard instead",
        );
        errors.refuse_if(
            (tiered.deletion_policy, storage.deletion_policy)
                == (Some(DeletionPolicy::Delete), Some(DeletionPolicy::Retain)),
            "spec.tieredStorage.deletionPolicy",
            "retained volumes need their objects; remove it, or set storage.deletionPolicy to Delete",
        );
    }
}

/// The shortest and the longest retention of a stream.
#[must_use]
pub fn retention_hours_range(stream: &Stream) -> (u32, u32) {
    match stream.stores_video() {
        true => (1, limits::VIDEO_RETENTION_HOURS_MAX),
        false => (limits::RETENTION_HOURS_MIN, limits::RETENTION_HOURS_MAX),
    }
}

/// The default number of open shards on a pod.
const SHARDS_PER_POD: u32 = 16;

fn mode(spec: &StreamSpec) -> Result<ValidMode, SpecError> {
    if spec.mode != Some(Mode::OnDemand) {
        return match spec.min_shards.or(spec.max_shards) {
            None => Ok(ValidMode::Provisioned),
            Some(_) => Err(SpecError {
                field: "spec.mode".into(),
                what: "minShards and maxShards are for mode OnDemand: set mode to OnDemand"
                    .to_owned(),
            }),
        };
    }
    let min = spec.min_shards.unwrap_or(1);
    let max = spec.max_shards.unwrap_or(SHARDS_MAX);
    if min == 0 || max < min || SHARDS_MAX < max {
        let most = SHARDS_MAX;
        let what = format!("minShards {min}, maxShards {max}; set 1 <= min <= max <= {most}");
        return Err(SpecError { field: "spec.maxShards".into(), what });
    }
    // A shard takes 1 MiB/s.
    let warm = spec.warm_throughput_mibps.unwrap_or_default();
    Ok(ValidMode::OnDemand { min: min.max(warm).min(max), max })
}

/// True if there are boundaries for this number of shards. After an autoscaler has changed the
/// number, the boundaries are ignored.
#[must_use]
pub fn is_count_of(boundaries: Option<&[String]>, count: u32) -> bool {
    boundaries.is_some_and(|texts| texts.len() == count as usize)
}

/// The maximum number of shards of a Stream, so that all of them fit into the status. The closed
/// parents of a reshard need room too; the operator checks that before each reshard.
pub const SHARDS_MAX: u32 = 2_500;

fn too_many(field: &'static str, count: u32) -> SpecError {
    let what = format!("{count}; a Stream has at most {SHARDS_MAX} shards: use several Streams");
    SpecError { field: field.into(), what }
}

fn boundaries(spec: &StreamSpec) -> Result<Option<Boundaries>, SpecError> {
    const COUNT: &str = "spec.shardCount";
    const BOUNDARIES: &str = "spec.shardBoundaries";
    match (&spec.shard_boundaries, spec.shard_count) {
        (None, None) => Ok(None),
        (_, Some(count)) if SHARDS_MAX < count => Err(too_many(COUNT, count)),
        (Some(texts), None) if (SHARDS_MAX as usize) < texts.len() => {
            Err(too_many(BOUNDARIES, u32::try_from(texts.len()).unwrap_or(u32::MAX)))
        }
        (texts, Some(count)) if !is_count_of(texts.as_deref(), count) => {
            match Boundaries::uniform(count) {
                Ok(boundaries) => Ok(Some(boundaries)),
                Err(error) => Err(SpecError { field: COUNT.into(), what: error.to_string() }),
            }
        }
        (None, Some(_)) => unreachable!("missing boundaries never match a count"),
        (Some(texts), _) => {
            let keys = texts.iter().map(|text| text.parse::<HashKey>()).collect::<Result<_, _>>();
            let keys: Vec<HashKey> = keys
                .map_err(|error| SpecError { field: BOUNDARIES.into(), what: error.to_string() })?;
            let boundaries = Boundaries::new(keys);
            let boundaries = boundaries
                .map_err(|error| SpecError { field: BOUNDARIES.into(), what: error.to_string() })?;
            Ok(Some(boundaries))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Manifest, parse_manifests};

    fn check(spec: &str, want: &str) {
        let yaml = format!(
            "apiVersion: leat.dev/v1alpha1\nkind: Stream\nmetadata: {{name: clicks}}\nspec: {spec}"
        );
        let Manifest::Stream(stream) = parse_manifests(&yaml).unwrap().remove(0) else {
            panic!("a Stream is parsed as one");
        };
        let got = match validate(&stream) {
            Ok(valid) => {
                let count = valid.boundaries.map(|boundaries| boundaries.starting().len());
                format!(
                    "{} shards, {} hours",
                    count.unwrap_or(0),
                    valid.retention_hours.unwrap_or(24)
                )
            }
            Err(errors) => errors.iter().map(ToString::to_string).collect::<Vec<_>>().join(" | "),
        };
        assert_eq!(got, want);
    }

    #[test]
    fn missing_fields_have_defaults() {
        check("{}", "0 shards, 24 hours");
        check("{shardCount: 4, retentionPeriodHours: 48, limits: AWS}", "4 shards, 48 hours");
        check("{shardBoundaries: ['0', '10', '20']}", "3 shards, 24 hours");
        check("{shardBoundaries: ['0', '10', '20'], shardCount: 3}", "3 shards, 24 hours");
        check("{shardBoundaries: ['0', '10', '20'], shardCount: 8}", "8 shards, 24 hours");
    }

    #[test]
    fn all_errors_are_reported_together() {
        check(
            "{shardCount: 0, retentionPeriodHours: 1, maxRecordSizeKiB: 5, storage: {retentionBytesPerShard: 3}}",
            "spec.shardCount: a stream has 1 to 10000 shards, not 0 | \
             spec.retentionPeriodHours: 1 hours; set 24 to 8760 | \
             spec.maxRecordSizeKiB: 5 KiB; set 1024 to 10240 | \
             spec.storage.retentionBytesPerShard: 3 bytes; set at least 1048576",
        );
        check(
            "{minShards: 3, replicas: 2, streamName: 'a b'}",
            "spec.streamName: a name is 1 to 128 of the characters a-z, A-Z, 0-9, '_', '.' and '-' | \
             spec.mode: minShards and maxShards are for mode OnDemand: set mode to OnDemand | \
             spec.replicas: 2; set 1, 3 or 5, because a majority must store each record",
        );
        check(
            "{mode: OnDemand, minShards: 5, maxShards: 4}",
            "spec.maxShards: minShards 5, maxShards 4; set 1 <= min <= max <= 2500",
        );
        check(
            "{shardCount: 10000, resourcePolicy: '{'}",
            "spec.shardCount: 10000; a Stream has at most 2500 shards: use several Streams | \
             spec.resourcePolicy: EOF while parsing an object at line 1 column 1",
        );
        check(
            "{pool: small, storage: {deletionPolicy: Retain}}",
            "spec.storage: className, size and deletionPolicy are settings of the pool's volumes: \
             remove them, or remove pool",
        );
        check(
            "{shardBoundaries: ['0', '0']}",
            "spec.shardBoundaries: boundaries increase, but 0 does not",
        );
        check("{shardBoundaries: ['1']}", "spec.shardBoundaries: the first boundary is 0, not 1");
        check(
            "{shardBoundaries: ['x']}",
            "spec.shardBoundaries: hash key \"x\", want a decimal number below 2^128 without leading zeros",
        );
    }
}
