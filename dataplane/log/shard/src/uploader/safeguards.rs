//! The steps of the uploader that compare the log with its bucket, or protect its objects from another stream.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use model::Offset;
use storage::Storage;
use tier::{Manifest, Pin, TierError};
use tokio::time::{Instant, sleep};

use super::{RETRY_PAUSE_MIN, StepError, Worker};
use crate::tier_state::Activity;

/// The time between two looks at the retention of a restored shard, which decides how long its pin lasts.
const PIN_PAUSE: Duration = Duration::from_secs(10);
/// The pause after a check that has found an object missing. Each check lists the bucket.
const MISSING_PAUSE: Duration = Duration::from_secs(5);

impl<S: Storage> Worker<S> {
    /// Fails if the bucket has a later root than this log can have stored. Its own root would not count then, or would replace
    /// one that lists records which exist nowhere else.
    pub(super) async fn compare_root(&self) -> Result<(), StepError> {
        // Another replica may have stored a later root. Replicas are never repaired, and a restored one has a new root folder.
        if self.is_compared.get() || self.is_replica() {
            return Ok(());
        }
        let folder = self.options.root_folder();
        let (listed, tiering) = (folder.clone(), folder.tiering());
        let version = tiering.spawn(async move { listed.root_version().await }).await?;
        let end = Offset(version.map_or(0, |(end, _)| end));
        self.reader()?;
        if self.shard.manifest().highest_end() < end {
            return Err(StepError::OtherHistory(folder.to_string(), end));
        }
        self.is_compared.set(true);
        Ok(())
    }

    fn is_replica(&self) -> bool {
        self.shard.progress.borrow().machine.members().is_some()
    }

    /// Checks the bucket at once, because it may have changed while the shard was stopped, and whenever the actor wants to trim.
    pub(super) async fn verify_all(&self) {
        let (mut requests, mut pause) = (self.shard.tier.unverified.subscribe(), RETRY_PAUSE_MIN);
        if let Ok(reader) = self.reader() {
            let (local, manifest) = (reader.start_offset(), self.shard.manifest());
            if local < manifest.end() {
                self.shard.tier.unverified.send_replace((local..manifest.end(), manifest));
            }
        }
        while requests.changed().await.is_ok() {
            let (records, manifest) = requests.borrow_and_update().clone();
            let result = self.verify(records, manifest).await;
            let is_missing = matches!(
                result,
                Err(StepError::Tier(TierError::Missing(_) | TierError::Damaged(_)))
            );
            if !self.finish_step(Activity::Verification, result, &mut pause).await {
                requests.mark_changed();
            }
            if is_missing {
                sleep(MISSING_PAUSE).await;
            }
        }
    }

    async fn verify(
        &self,
        records: Range<Offset>,
        manifest: Arc<Manifest>,
    ) -> Result<(), StepError> {
        let (folder, horizon, started) =
            (self.options.folder.clone(), self.shard.horizon(), Instant::now());
        let tiering = self.options.folder.tiering();
        let (checked, wanted) = (Arc::clone(&manifest), records.clone());
        let found =
            tiering.spawn(async move { folder.verify(&checked, wanted, horizon).await }).await?;
        self.shard.tier.allows_more.set(self.shard.tier.verified_end() < found.end);
        self.shard.tier.verified.set(Some((found.end, started)));
        let Some(fault) = found.fault else { return Ok(()) };
        // Other replicas may have trimmed the records that this one would drop from the manifest.
        let can_upload = self.options.upload_interval.is_some() && !self.is_replica();
        let is_current = || self.reader().is_ok_and(|it| it.start_offset() <= records.start);
        // The oldest object can begin with records that have left the disk. They are given up only when it is full.
        let is_full = *self.shard.disk_reserve.subscribe().borrow();
        let replaceable = if is_full { Some(found.end) } else { found.replaceable };
        if let Some(end) = replaceable.filter(|_| can_upload && is_current()) {
            self.compare_root().await?;
            let (folder, manifest) = (self.options.folder.clone(), self.shard.manifest());
            self.commit(tiering.spawn(async move { folder.rewind(&manifest, end).await }).await?)
                .await?;
            tracing::warn!(
                "uploading the records from offset {end} on again from the disk: {fault}"
            );
            if end < records.start {
                tracing::error!(
                    "the records with the offsets {end} to {} are lost: {fault}",
                    records.start.0 - 1
                );
            }
            if end == found.end {
                return Ok(());
            }
            self.shard.tier.unverified.send_replace((records, self.shard.manifest()));
        }
        Err(fault.into())
    }

    /// Keeps the pin of a restored shard up to date.
    pub(super) async fn pin_all(&self) {
        let Some((reader, _)) = self.options.restored else { return };
        let (mut stored, mut pause) = (None, RETRY_PAUSE_MIN);
        loop {
            self.until_leading().await;
            let (end, newest) = {
                let progress = self.shard.progress.borrow();
                (progress.commit_end, progress.tip_timestamp)
            };
            let newest = newest.max(self.shard.manifest().last_timestamp().unwrap_or_default());
            let until = newest.saturating_add(self.shard.options.borrow().retention.age);
            let pin = Pin { reader, end, until };
            if stored != Some(pin) && Offset::FIRST < end && self.shard.horizon() <= newest {
                let folder = self.options.folder.clone();
                let pinned =
                    self.options.folder.tiering().spawn(async move { folder.pin(pin).await }).await;
                match pinned {
                    // A stream that uploads nothing needs no permission to write.
                    Err(error) if self.options.upload_interval.is_none() => {
                        tracing::warn!(
                            "the earlier stream may delete the objects that a restored shard reads: {error}"
                        );
                    }
                    pinned => {
                        if !self
                            .finish_step(Activity::Pin, pinned.map_err(Into::into), &mut pause)
                            .await
                        {
                            continue;
                        }
                    }
                }
                stored = Some(pin);
            }
            sleep(PIN_PAUSE).await;
        }
    }
}
