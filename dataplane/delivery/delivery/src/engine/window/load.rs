//! Loads the objects of a window into a table, all with one COPY.
//!
//! The keys of the manifest and of the objects are derived from the start of the window, so a window that is
//! delivered again replaces them. If a crash leaves the result of the COPY unknown, the COPY runs again, and its
//! rows may be in the table twice.

use bytes::Bytes;
use connectors::text::one_line;
use connectors::{ObjectMetadata, object_path};
use delivery_core::objects::redshift::manifest;
use delivery_core::objects::{KeyError, ManifestUse, PartitionKeys};
use model::UnixMillis;

use super::WindowError;
use crate::engine::objects::{FullObject, ObjectOutput, WindowId};
use crate::engine::pipeline::{Output, Pipeline};
use crate::engine::retry;
use crate::engine::status::ShardStatus;

/// The objects of a window that are not loaded yet.
#[derive(Default)]
pub(super) struct UnloadedObjects {
    keys: Vec<String>,
    bytes: usize,
    records: u64,
}

impl UnloadedObjects {
    pub(super) fn push(&mut self, object: &FullObject) {
        self.keys.push(object_path(&object.key).into());
        self.bytes += object.source_bytes;
        self.records += object.records;
    }

    /// Loads the objects, which have to be in their bucket. If they cannot be loaded in time, they stay in the
    /// bucket, and a manifest below the error prefix lists them.
    pub(super) async fn load(
        self,
        pipeline: &Pipeline,
        status: &ShardStatus,
        window: WindowId,
        oldest: Option<UnixMillis>,
    ) -> Result<(), WindowError> {
        let Output::Tables(to, loader) = &pipeline.output else { return Ok(()) };
        let UnloadedObjects { keys, bytes, records } = self;
        let Some(oldest) = oldest.filter(|_| !keys.is_empty()) else { return Ok(()) };
        let key =
            |purpose| manifest_key(to, window, oldest, purpose).map_err(WindowError::Manifest);
        let (to_load, failed) = (key(ManifestUse::Load)?, key(ManifestUse::Failed)?);
        let manifest = manifest(loader.bucket(), keys.iter().map(String::as_str));
        let manifest = Bytes::from(manifest);
        let context = &pipeline.context;
        retry::put(
            context,
            status,
            &*to.store,
            (&to_load, ObjectMetadata::default()),
            manifest.clone(),
        )
        .await;
        let loaded = retry::load(context, status, &**loader, &to_load, pipeline.retry_for).await;
        let metrics = match loaded {
            Ok(()) => &pipeline.metrics.delivery,
            Err(error) => {
                retry::put(
                    context,
                    status,
                    &*to.store,
                    (&failed, ObjectMetadata::default()),
                    manifest,
                )
                .await;
                tracing::warn!(
                    delivery_stream = %pipeline.name, shard = %window.shard, manifest = failed,
                    "loading objects into the table failed, they stay in the bucket and the manifest lists them: {}",
                    one_line(&*error),
                );
                pipeline.status.record_refusal(
                    "Redshift.CopyFailed",
                    records,
                    None,
                    context.clock.now(),
                );
                &pipeline.metrics.backup
            }
        };
        metrics.bytes.inc_by(bytes as u64);
        metrics.records.inc_by(records);
        metrics.success.inc();
        Ok(())
    }
}

fn manifest_key(
    to: &ObjectOutput,
    window: WindowId,
    oldest: UnixMillis,
    purpose: ManifestUse,
) -> Result<String, KeyError> {
    let none = PartitionKeys::default();
    let key = to.naming.manifest_key(&window.object(0, &none), oldest, purpose)?;
    Ok(object_path(&key).into())
}

#[cfg(test)]
mod tests;
