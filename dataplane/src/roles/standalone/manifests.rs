//! Applies the resources in manifest files to the catalog. All files are validated first.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::ensure;
use catalog::{
    Catalog, ChangeError, Distribution, Mode, Phase, RecordLimits, Settings, ShardMetric, Stream,
};
use encryption::{MasterKeys, UnwrapError};
use model::{Boundaries, Clock, ScaleLimits, StreamUid, SystemClock};
use resource_rules::bindings::Bindings;
use resource_rules::check_restore_from;
use resource_rules::tiered_storage::{require_bucket, require_table_bucket};
use resource_rules::{BucketLocation, Manifest, SpecError, ValidMode, ValidStream, warm_storage};
use resources::tiered_storage::TieredStorage;
use resources::{DeliveryStream as DeliveryStreamResource, DistributionStrategy, ShardLevelMetric};
use serde_json::json;
use shard_manager::RestoreErrors;

use super::config_objects::ConfigObjects;
use crate::kinds::{Manifests, new_entry};
use crate::services::manifests::ManifestFile;
use crate::usable_fields::{POD_FIELDS, works_in_standalone};

/// The messages about a file that name their line. To find a line, the file is parsed again.
const LINES_MAX: usize = 20;

/// The timeout for applied streams to become ACTIVE.
const SETTLE_WAIT_MAX: Duration = Duration::from_secs(30);
/// The catalog does not report the errors of restores.
const SETTLE_PAUSE: Duration = Duration::from_millis(200);

/// The resources in the files.
#[derive(Default)]
pub(super) struct DesiredResources {
    pub(super) streams: Vec<ValidStream>,
    pub(super) others: Manifests,
    pub(super) config: ConfigObjects,
    /// The number of resources of all kinds.
    pub(super) count: usize,
    /// The resource and the field that name each directory, and its path.
    pub(super) directories: Vec<(String, String)>,
    /// Log lines about fields that have no effect here.
    pub(super) notes: Vec<String>,
    /// Log lines about resources that the files have more than once.
    pub(super) warnings: Vec<String>,
}

/// Validates all files. They can refer to the `existing` objects. The error lists every fault.
pub(super) fn parse(
    files: &[ManifestFile],
    existing: &ConfigObjects,
) -> anyhow::Result<DesiredResources> {
    let mut wanted = DesiredResources::default();
    let mut errors = Vec::new();
    let mut earlier_files = BTreeMap::new();
    for ManifestFile { name: path, content } in files {
        let yaml = match Manifest::decode(&content.0) {
            Ok(yaml) => yaml,
            Err(error) => {
                errors.push(format!("{path}: {error}"));
                continue;
            }
        };
        let manifests = resource_rules::parse_manifests(&yaml).unwrap_or_else(|wrong| {
            errors.extend(wrong.iter().map(|error| format!("{path}: {error}")));
            Vec::new()
        });
        let mut lines = 0..LINES_MAX;
        let mut place = |number, field: &str| {
            let line = lines.next().and_then(|_| Manifest::line_of(&yaml, number, field));
            line.map_or_else(|| path.clone(), |line| format!("{path}: line {line}"))
        };
        for (number, manifest) in manifests.into_iter().enumerate() {
            let resource = format!("{}/{}", manifest.kind(), manifest.name());
            if let Some(earlier) =
                earlier_files.insert((manifest.kind(), stored_name(&manifest).to_owned()), path)
            {
                let place = place(number, "metadata.name");
                wanted.warnings.push(format!(
                    "{place}: {resource}: an earlier resource in {earlier} has the same name, and this one \
                     overrides it; rename or remove one of the two"
                ));
            }
            for error in wanted.take(manifest).err().unwrap_or_default() {
                let place = place(number, &error.field);
                errors.push(format!("{place}: {resource}: {error}"));
            }
        }
    }
    errors.extend(super::applications::missing_entries(
        &wanted.others.applications,
        &existing.clone().with(&wanted.config),
    ));
    refuse_all(errors).map(|()| wanted)
}

/// The name under which a single process stores a resource. It has no namespaces.
fn stored_name(manifest: &Manifest) -> &str {
    match manifest {
        Manifest::Stream(stream) => stream.stream_name(),
        _ => manifest.name(),
    }
}

impl DesiredResources {
    fn take(&mut self, manifest: Manifest) -> Result<(), Vec<SpecError>> {
        let refuse = |field: &'static str, what: &str| {
            Err(vec![SpecError { field: field.into(), what: what.to_owned() }])
        };
        if !matches!(manifest, Manifest::AnalyticsSnapshot(_)) {
            manifest.validate()?;
        }
        match &manifest {
            Manifest::Stream(stream) => self.streams.push(resource_rules::validate(stream)?),
            Manifest::Secret(secret) => self.config.add_secret((**secret).clone()),
            Manifest::ConfigMap(config_map) => self.config.add_config_map((**config_map).clone()),
            Manifest::AnalyticsApp(app) => {
                let mut earlier = self.others.applications.iter();
                if earlier.any(|other| other.application_name() == app.application_name()) {
                    let what = "another application of these files has this name; use another one";
                    return refuse("metadata.name", what);
                }
                analytics_runner::check_spec(&app.spec, None, SystemClock.now())?;
            }
            Manifest::AnalyticsSnapshot(_) => {
                let what = "is for Apache Flink on Kubernetes; here, set snapshots.take in the application";
                return refuse("kind", what);
            }
            Manifest::VideoStream(stream) => {
                let unsupported = resource_rules::unsupported_video_fields(&stream.spec);
                if !unsupported.is_empty() {
                    return Err(unsupported);
                }
            }
            _ => {}
        }
        if let Some((field, _)) =
            manifest.directories().into_iter().find(|(_, path)| path.starts_with('~'))
        {
            let what = "Leat does not expand ~; write the absolute path".to_owned();
            return Err(vec![SpecError { field: field.into(), what }]);
        }
        let resource = format!("{}/{}", manifest.kind(), stored_name(&manifest));
        self.notes.extend(report_pod_fields(&manifest.kind(), &resource, &json!(manifest)["spec"]));
        let directories = manifest.directories().into_iter();
        self.directories.extend(
            directories.map(|(field, path)| (format!("{resource}: {field}"), path.to_owned())),
        );
        self.count += 1;
        self.others.add(manifest);
        Ok(())
    }

    /// Checks that tiered storage, warm storage and restores have a bucket. The error lists every fault.
    pub(super) fn check_buckets(&mut self, default: Option<&TieredStorage>) -> anyhow::Result<()> {
        for stream in
            self.streams.iter_mut().filter(|it| it.tiered_storage.is_none() && default.is_none())
        {
            if std::mem::take(&mut stream.retains_data) {
                let note = "only Kubernetes and tiered storage use storage.deletionPolicy";
                self.notes.push(format!("stream/{}: {note}", stream.name));
            }
        }
        let streams = self.streams.iter().filter_map(|stream| {
            let error = require_bucket(
                stream.tiered_storage.as_deref(),
                stream.restore_from.is_some(),
                default,
            )
            .err()?;
            Some(format!("stream/{}: {error}, or directory", stream.name))
        });
        let videos = self.others.video_streams.iter().filter_map(|video| {
            let error = warm_storage::location(video.spec.warm_storage.as_ref()?, default).err()?;
            Some(format!("videostream/{}: {error}, or directory", video.metadata.name.as_ref()?))
        });
        let tables = self.others.lease_tables.iter().filter_map(|table| {
            let error = require_table_bucket(&table.spec, default).err()?;
            Some(format!("leasetable/{}: {error}", table.table_name()))
        });
        refuse_all(streams.chain(videos).chain(tables))
    }

    /// Lines that tell people where the files of the resources are.
    pub(super) fn directory_notes(&self, files_dir: &Path) -> Vec<String> {
        let note = |(field, path): &(String, String)| {
            format!("{field} is {}", files_dir.join(path).display())
        };
        self.directories.iter().map(note).collect()
    }
}

/// A log line about the fields of a resource that have no effect; `None` if there are none.
fn report_pod_fields(kind: &str, resource: &str, spec: &serde_json::Value) -> Option<String> {
    let set = POD_FIELDS.iter().filter(|field| spec.pointer(field).is_some());
    let set = set.filter(|field| !works_in_standalone(kind, field));
    let set: Vec<_> = set.map(|field| field[1..].replace('/', ".")).collect();
    (!set.is_empty()).then(|| format!("{resource}: only Kubernetes uses {}", set.join(", ")))
}

/// Checks that the key file has the master keys of all streams. The error lists every fault.
pub(super) fn check_master_keys(streams: &[ValidStream], keys: &MasterKeys) -> anyhow::Result<()> {
    let missing = streams.iter().filter_map(|stream| {
        let key_id = stream.key_id.as_ref().filter(|key_id| !keys.contains(key_id))?;
        Some(format!(
            "stream/{}: spec.encryption.keyId: the key file has no key {key_id}; add it, or correct the id",
            stream.name
        ))
    });
    refuse_all(missing)
}

/// Creates missing streams and updates changed ones. Adds a line for people about each, and a warning if some do
/// not become ACTIVE. Returns an error message for each stream whose new shards did not fit, which stops no other change.
pub(super) async fn apply(
    catalog: &dyn Catalog,
    streams: &[ValidStream],
    keys: &MasterKeys,
    restore_errors: &RestoreErrors,
    lines: &mut Vec<String>,
    warnings: &mut Vec<String>,
) -> anyhow::Result<Vec<String>> {
    refuse_all(streams.iter().filter_map(|wanted| {
        let what = restore_error(&*catalog.get(&wanted.name)?, wanted.restore_from.as_deref()?)?;
        Some(format!("stream/{}: spec.restoreFrom: {what}", wanted.name))
    }))?;
    let mut refused = Vec::new();
    for wanted in streams {
        let (before, mut keeps_shards) = (catalog.get(&wanted.name), false);
        let done = loop {
            match apply_one(catalog, wanted, keeps_shards, keys).await {
                Err(ApplyError::Change(ChangeError::Conflict(_))) => {}
                Err(ApplyError::Change(ChangeError::TooManyShards(why))) => {
                    refused.push(format!("stream/{} did not get its shards: {why}", wanted.name));
                    if before.is_none() || std::mem::replace(&mut keeps_shards, true) {
                        break "not applied";
                    }
                }
                done => break done?,
            }
        };
        lines.push(format!("stream/{} {done}", wanted.name));
        warnings.extend(before.and_then(|before| warning_of_change(&before, wanted)));
    }
    let mut changes = catalog.changes();
    let current = || streams.iter().filter_map(|wanted| catalog.get(&wanted.name));
    let settled = async {
        while !current().all(|it| it.phase == Phase::Active || restore_errors.get(&it).is_some()) {
            let _ = tokio::time::timeout(SETTLE_PAUSE, changes.changed()).await;
        }
    };
    if tokio::time::timeout(SETTLE_WAIT_MAX, settled).await.is_err() {
        warnings.push("some streams are not ACTIVE yet".to_owned());
    }
    let failure = |it: Arc<Stream>| {
        Some(format!("stream/{} stays CREATING: {}", it.name, restore_errors.get(&it)?))
    };
    warnings.extend(current().filter_map(failure));
    for stream in current().filter(|it| it.settings.restore_from.is_some()) {
        let origin = stream.origins.iter().rfind(|it| it.version_on_volumes.is_none());
        lines.extend(
            origin.map(|it| {
                format!("stream/{} is restored from the folder {}", stream.name, it.folder)
            }),
        );
    }
    Ok(refused)
}

fn restore_error(current: &Stream, wanted: &str) -> Option<String> {
    match current.awaits_restore()
        || current.origins.iter().any(|it| it.version_on_volumes.is_none())
    {
        true => check_restore_from(wanted, &current.origins).err(),
        false => {
            Some("is only for a new stream; delete this one first, or choose another name".into())
        }
    }
}

fn warning_of_change(before: &Stream, wanted: &ValidStream) -> Option<String> {
    let location = |storage: Option<&TieredStorage>| BucketLocation::of(storage?.bucket_fields());
    let what = if before.phase == Phase::Deleting {
        "is being deleted; once it is gone, apply it again to create a new one"
    } else {
        let earlier = location(before.settings.tiered_storage.as_deref())?;
        if location(wanted.tiered_storage.as_deref()).is_some_and(|it| it.is_same_place(&earlier)) {
            return None;
        }
        "no longer names its earlier bucket or prefix; records that are only there cannot be read until you move the \
         objects, or name it again"
    };
    Some(format!("stream/{} {what}", wanted.name))
}

fn refuse_all(errors: impl IntoIterator<Item = String>) -> anyhow::Result<()> {
    let errors = Vec::from_iter(errors);
    ensure!(errors.is_empty(), "nothing was applied:\n  {}", errors.join("\n  "));
    Ok(())
}

#[derive(Debug, thiserror::Error)]
enum ApplyError {
    #[error(transparent)]
    Change(#[from] ChangeError),
    #[error(transparent)]
    Key(#[from] UnwrapError),
}

async fn apply_one(
    catalog: &dyn Catalog,
    wanted: &ValidStream,
    keeps_shards: bool,
    keys: &MasterKeys,
) -> Result<&'static str, ApplyError> {
    let Some(current) = catalog.get(&wanted.name) else {
        let mut stream = new_stream(wanted);
        configure(&mut stream, wanted, keys)?;
        catalog.create(stream).await?;
        return Ok("created");
    };
    let mut changed = (*current).clone();
    configure(&mut changed, wanted, keys)?;
    if keeps_shards {
        changed.desired = current.desired.clone();
    }
    if changed == *current {
        return Ok("unchanged");
    }
    let is_new_for_shards = changed.desired != current.desired
        || changed.settings.encryption != current.settings.encryption;
    if is_new_for_shards && changed.phase == Phase::Active {
        changed.phase = Phase::Updating;
    }
    catalog.replace(changed).await?;
    Ok("configured")
}

/// A stream without settings. In mode `OnDemand`, it starts with four shards, as on AWS.
fn new_stream(wanted: &ValidStream) -> Stream {
    let count = match wanted.mode {
        ValidMode::Provisioned => 1,
        ValidMode::OnDemand { min, max } => 4.clamp(min, max),
    };
    let uniform = || Boundaries::uniform(count).expect("validated: 1 to 2,500 shards");
    let desired = wanted.boundaries.clone().unwrap_or_else(uniform);
    let uid = StreamUid(rand::random());
    Stream::new(wanted.name.clone(), uid, SystemClock.now(), desired, Settings::default())
}

/// Applies a manifest to a stream.
fn configure(
    stream: &mut Stream,
    wanted: &ValidStream,
    keys: &MasterKeys,
) -> Result<(), UnwrapError> {
    let current = &stream.settings;
    let (mode, shard_limits) = match wanted.mode {
        ValidMode::Provisioned => (Mode::Provisioned, ScaleLimits::default()),
        ValidMode::OnDemand { min, max } => (Mode::OnDemand, ScaleLimits { min, max }),
    };
    stream.settings = Settings {
        // Going back to the default would delete records.
        retention_hours: wanted.retention_hours.unwrap_or(current.retention_hours),
        record_kib_max: wanted.record_kib_max,
        limits: if wanted.aws_limits { RecordLimits::Aws } else { RecordLimits::Unlimited },
        retention_bytes_per_shard: wanted.retention_bytes_per_shard.map(u64::from),
        tiered_storage: wanted.tiered_storage.clone(),
        restore_from: wanted.restore_from.clone(),
        abandoned_shards: match stream.shards.owners().len() {
            0 => wanted.abandoned_shards.clone(),
            _ => current.abandoned_shards.clone(),
        },
        retains_data: wanted.retains_data,
        folder_id: None,
        is_hidden: false,
        table: None,
        mode,
        shard_limits,
        deduplicates_retries: wanted.deduplicates_retries,
        // Fields that the manifest does not set stay as the API set them, from here on.
        distribution: match wanted.distribution {
            Some(DistributionStrategy::Auto) => Distribution::Auto,
            Some(DistributionStrategy::UserPartitionKey) => Distribution::UserPartitionKey,
            None => current.distribution,
        },
        warm_mib_per_second: wanted.warm_mib_per_second.or(current.warm_mib_per_second),
        shard_metrics: match wanted.shard_level_metrics.is_empty() {
            true => current.shard_metrics.clone(),
            false => {
                wanted.shard_level_metrics.iter().map(|metric| shard_metric(*metric)).collect()
            }
        },
        encryption: current.encryption,
    };
    if let Some(boundaries) = &wanted.boundaries {
        stream.desired.clone_from(boundaries);
    }
    if !wanted.tags.is_empty() {
        stream.tags.clone_from(&wanted.tags);
    }
    if wanted.policy.is_some() {
        stream.policy.clone_from(&wanted.policy);
    }
    if let Some(key_id) = &wanted.key_id {
        streams_api::set_master_key(stream, keys, key_id, None)?;
    }
    Ok(())
}

fn shard_metric(metric: ShardLevelMetric) -> ShardMetric {
    match metric {
        ShardLevelMetric::IncomingBytes => ShardMetric::IncomingBytes,
        ShardLevelMetric::IncomingRecords => ShardMetric::IncomingRecords,
        ShardLevelMetric::OutgoingBytes => ShardMetric::OutgoingBytes,
        ShardLevelMetric::OutgoingRecords => ShardMetric::OutgoingRecords,
        ShardLevelMetric::WriteProvisionedThroughputExceeded => {
            ShardMetric::WriteProvisionedThroughputExceeded
        }
        ShardLevelMetric::ReadProvisionedThroughputExceeded => {
            ShardMetric::ReadProvisionedThroughputExceeded
        }
        ShardLevelMetric::IteratorAgeMilliseconds => ShardMetric::IteratorAgeMilliseconds,
    }
}

/// Checks that Leat can deliver with the settings of these delivery streams. The error lists every fault.
pub(super) fn check_deliveries(
    resources: &[DeliveryStreamResource],
    bindings: &Arc<Bindings>,
) -> anyhow::Result<()> {
    let mut errors = Vec::new();
    for resource in resources {
        let stream = new_entry(resource)?;
        if let Err(error) = delivery::validate(&stream, bindings) {
            errors.push(format!(
                "deliverystream/{}: {:#}",
                stream.name,
                anyhow::Error::from(error)
            ));
        }
    }
    refuse_all(errors)
}

#[cfg(test)]
mod tests;
