//! The hidden streams that store the fragments of video streams, the items of lease tables, and the records that producers
//! send to delivery streams. The operator and `leat standalone` both create them from these specs.

use resources::delivery_stream::DeliveryStreamSpec;
use resources::pods::{PodSettings, VolumeSettings};
use resources::video_stream::VideoStreamSpec;
use resources::{LeaseTableSpec, Storage, StreamSpec};

use crate::delivery::SourceSettings;

#[must_use]
pub fn media_stream_spec(video: &VideoStreamSpec) -> StreamSpec {
    StreamSpec {
        // One shard for the media of fragments, and one for their index.
        shard_count: Some(2),
        // Without retention, GetMedia still reads the last fragments.
        retention_period_hours: Some(video.retention_hours.unwrap_or(0).max(1)),
        encryption: video.encryption.clone(),
        replicas: video.replicas,
        pool: video.pool.clone(),
        // The pods of a pool have their own settings.
        pods: video.pods.clone().filter(|_| video.pool.is_none()),
        storage: storage(video.storage.clone(), video.retention_size_mib.map(|mib| mib << 20)),
        ..StreamSpec::default()
    }
}

/// Returns `None` if the delivery stream reads another stream.
#[must_use]
pub fn source_stream_spec(delivery: &DeliveryStreamSpec) -> Option<StreamSpec> {
    let SourceSettings::DirectPut { shard_count, retention_hours } = SourceSettings::of(delivery)
    else {
        return None;
    };
    // The other settings could move existing pods away from their volumes.
    let PodSettings { image_pull_secrets, priority_class_name, .. } =
        delivery.pods.clone().unwrap_or_default();
    let pods = PodSettings { image_pull_secrets, priority_class_name, ..PodSettings::default() };
    Some(StreamSpec {
        shard_count: Some(shard_count),
        retention_period_hours: Some(retention_hours),
        encryption: delivery.encryption.clone(),
        // The source of a mirror may allow large records.
        max_record_size_kib: delivery
            .source
            .as_ref()
            .and_then(|it| it.mirror.as_ref())
            .map(|_| model::limits::RECORD_KIB_MAX),
        replicas: delivery.source.as_ref().and_then(|source| source.direct_put.as_ref()?.replicas),
        pool: delivery.pool.clone(),
        pods: Some(pods).filter(|pods| *pods != PodSettings::default() && delivery.pool.is_none()),
        storage: storage(delivery.storage.clone(), None),
        ..StreamSpec::default()
    })
}

#[must_use]
pub fn table_stream_spec(table: &LeaseTableSpec) -> StreamSpec {
    StreamSpec {
        shard_count: Some(1),
        // Only versions without lease tables apply it, after a rollback.
        retention_period_hours: Some(model::limits::RETENTION_HOURS_MAX),
        encryption: table.encryption.clone(),
        replicas: table.replicas,
        pool: Some(table.pool.clone().unwrap_or_else(|| "lease-tables".to_owned())),
        restore_from: table.restore_from.clone(),
        // The table holds back the records that it still needs.
        storage: storage(None, Some(16 << 20)),
        ..StreamSpec::default()
    }
}

fn storage(
    volume: Option<VolumeSettings>,
    retention_bytes_per_shard: Option<u64>,
) -> Option<Storage> {
    let VolumeSettings { class_name, size } = volume.unwrap_or_default();
    let storage = Storage { retention_bytes_per_shard, class_name, size, deletion_policy: None };
    (storage != Storage::default()).then_some(storage)
}
