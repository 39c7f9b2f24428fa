//! Creates, changes and removes the hidden streams of other resources. Each has the uid of its owner.

use std::sync::Arc;
use std::time::Duration;

use catalog::{ChangeError, Entries, LocalCatalog, Phase, Settings, Stored, Stream};
use encryption::{MasterKeys, UnwrapError};
use model::{Boundaries, Clock, StreamName, StreamUid, SystemClock, limits};
use resource_catalog::{LeaseTable, VideoStream};
use resource_rules::{media_stream_spec, table_stream_spec};
use resources::StreamSpec;
use resources::lease_table::TableSchema;
use tokio::task::JoinHandle;

const RETRY_PAUSE: Duration = Duration::from_secs(1);

#[derive(Debug, thiserror::Error)]
pub(super) enum HiddenStreamError {
    #[error(transparent)]
    Change(#[from] ChangeError),
    #[error("create a data key")]
    DataKey(#[from] UnwrapError),
}

/// A resource that always has a hidden stream.
pub(super) trait StreamOwner: Stored {
    fn hidden_stream(&self) -> (StreamUid, StreamSpec);

    fn table_schema(&self) -> Option<TableSchema> {
        None
    }
}

impl StreamOwner for VideoStream {
    fn hidden_stream(&self) -> (StreamUid, StreamSpec) {
        (self.uid, media_stream_spec(&self.spec))
    }
}

impl StreamOwner for LeaseTable {
    fn hidden_stream(&self) -> (StreamUid, StreamSpec) {
        let retention_period_hours = Some(limits::TABLE_RETENTION_HOURS);
        (self.uid, StreamSpec { retention_period_hours, ..table_stream_spec(&self.spec) })
    }

    fn table_schema(&self) -> Option<TableSchema> {
        Some(self.spec.schema(self.name.as_str()))
    }
}

/// Starts a background task that keeps one stream in `hidden` for each owner. `has_bucket` is true if there is a default
/// bucket.
pub(super) fn start<T: StreamOwner>(
    owners: Arc<dyn Entries<T>>,
    hidden: Arc<LocalCatalog>,
    keys: Arc<MasterKeys>,
    has_bucket: bool,
) -> JoinHandle<()> {
    tokio::spawn(async move {
        let (mut owner_changes, mut stream_changes) = (owners.changes(), hidden.changes());
        loop {
            owner_changes.mark_unchanged();
            stream_changes.mark_unchanged();
            let is_done = reconcile_all(&*owners, &hidden, &keys, has_bucket).await;
            tokio::select! {
                changed = owner_changes.changed() => if changed.is_err() { return },
                changed = stream_changes.changed() => if changed.is_err() { return },
                () = tokio::time::sleep(RETRY_PAUSE), if !is_done => {}
            }
        }
    })
}

/// Returns false if a step failed and must be retried.
async fn reconcile_all<T: StreamOwner>(
    owners: &dyn Entries<T>,
    hidden: &LocalCatalog,
    keys: &MasterKeys,
    has_bucket: bool,
) -> bool {
    let (mut is_done, mut owned) = (true, Vec::new());
    for owner in owners.list(None, usize::MAX) {
        let (uid, spec) = owner.hidden_stream();
        owned.push(uid);
        let table = owner.table_schema().filter(|_| has_bucket);
        if let Err(error) = reconcile(hidden, keys, (uid.hidden_name(), uid), &spec, table).await {
            is_done = false;
            let error = anyhow::Error::from(error);
            tracing::warn!(resource = %owner.name(), "configuring the storage of a resource failed, retrying: {error:#}");
        }
    }
    remove_orphans(hidden, |stream| owned.contains(&stream.uid)).await && is_done
}

/// Takes one step towards the spec. Returns true once the stream accepts records. The caller repeats this after each change
/// of the catalog.
pub(super) async fn reconcile(
    catalog: &LocalCatalog,
    keys: &MasterKeys,
    (name, uid): (StreamName, StreamUid),
    spec: &StreamSpec,
    table: Option<TableSchema>,
) -> Result<bool, HiddenStreamError> {
    let desired =
        Boundaries::uniform(spec.shard_count.unwrap_or(1)).expect("the owner's spec is valid");
    let Some(current) = catalog.get(&name) else {
        let mut new = Stream::new(name, uid, SystemClock.now(), desired, Settings::default());
        configure(&mut new, spec, table, keys)?;
        catalog.create(new).await?;
        return Ok(false);
    };
    // A restore can wait for a correction of the spec.
    let awaits_restore = current.phase == Phase::Creating && current.awaits_restore();
    // With another uid, the stream of a deleted owner is still being removed.
    if current.uid != uid || (current.phase != Phase::Active && !awaits_restore) {
        return Ok(current.uid == uid && current.phase == Phase::Updating);
    }
    for desired in [desired, current.desired.clone()] {
        let mut wanted = Stream { desired, ..(*current).clone() };
        configure(&mut wanted, spec, table.clone(), keys)?;
        let is_new_for_shards = wanted.desired != current.desired
            || wanted.settings.encryption != current.settings.encryption;
        if is_new_for_shards && !awaits_restore {
            wanted.phase = Phase::Updating;
        }
        if wanted == *current {
            break;
        }
        match catalog.replace(wanted).await {
            // The owner must go on working, and its other settings must apply.
            Err(ChangeError::TooManyShards(why)) => {
                tracing::error!("{name} keeps its shards: {why}")
            }
            replaced => return Ok(replaced.map(|_| !awaits_restore)?),
        }
    }
    Ok(!awaits_restore)
}

fn configure(
    stream: &mut Stream,
    spec: &StreamSpec,
    table: Option<TableSchema>,
    keys: &MasterKeys,
) -> Result<(), UnwrapError> {
    stream.settings.table = table.map(Arc::new);
    stream.settings.restore_from.clone_from(&spec.restore_from);
    stream.settings.retention_hours =
        spec.retention_period_hours.unwrap_or(limits::RETENTION_HOURS_MIN);
    stream.settings.record_kib_max = spec.max_record_size_kib.unwrap_or(limits::RECORD_KIB_DEFAULT);
    stream.settings.retention_bytes_per_shard =
        spec.storage.as_ref().and_then(|it| it.retention_bytes_per_shard);
    match &spec.encryption {
        Some(encryption) => {
            streams_api::set_master_key(stream, keys, &encryption.key_id, None)?;
        }
        None => stream.settings.encryption = None,
    }
    Ok(())
}

/// Begins to remove the streams whose owners are gone. Returns false if that has to be repeated.
pub(super) async fn remove_orphans(
    catalog: &LocalCatalog,
    is_owned: impl Fn(&Stream) -> bool,
) -> bool {
    let mut is_done = true;
    for stream in catalog.list(None, usize::MAX) {
        if !is_owned(&stream)
            && let Err(error) = remove(catalog, &stream).await
        {
            tracing::warn!(stream = %stream.name, "removing the records of a deleted resource failed, retrying: {error}");
            is_done = false;
        }
    }
    is_done
}

pub(super) async fn remove(catalog: &LocalCatalog, stream: &Stream) -> Result<(), ChangeError> {
    if stream.phase != Phase::Deleting {
        catalog.replace(Stream { phase: Phase::Deleting, ..stream.clone() }).await?;
    }
    Ok(())
}
